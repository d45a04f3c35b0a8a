/**
 * Prepares the checkout of a tag for publishing, in the release workflow. It stamps in the repository that runs the
 * workflow, whatever `package.json` names, so no artefact points to another owner.
 *
 *   node scripts/release/publish/prepare.ts
 *
 * It reads REGISTRY and GitHub's default variables, and sets the step's outputs `image`, `tags`, `charts`,
 * `prerelease` and `created`. It needs no installed package.
 */
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { addressesOf, isPrerelease, type Project, readProject } from '../../generate/addresses.ts';
import { writeFiles } from '../../generate/generated-file.ts';
import { projectStamps, stampedFiles } from '../../generate/stamped-files.ts';
import { releaseNotes } from './release-notes.ts';
import { releaseStamps } from './release-stamps.ts';

const ROOT = new URL('../../../', import.meta.url);

function variable(name: string): string {
  const value = process.env[name];
  if (value) return value;
  throw new Error(
    `${name} is not set: only the release workflow runs this script, which rewrites the checkout.`,
  );
}

function prepare(): void {
  const committed = readProject(ROOT);
  const repository = `${variable('GITHUB_SERVER_URL')}/${variable('GITHUB_REPOSITORY')}`;
  const registry = variable('REGISTRY');
  const outputFile = variable('GITHUB_OUTPUT');
  const tag = variable('GITHUB_REF_NAME');
  if (tag !== `v${committed.version}`)
    throw new Error(
      `The tag is ${tag}, but package.json has ${committed.version}: tag a commit of that version.`,
    );

  const { image, charts } = addressesOf({ ...committed, repository, publishing: { registry, charts: null } });
  const project: Project = { ...committed, repository, publishing: { registry, charts: `oci://${charts}` } };
  // The notes are made first, so that a changelog without this version stops the release before it publishes.
  const notes = releaseNotes(readFileSync(new URL('CHANGELOG.md', ROOT), 'utf8'), project);
  writeFileSync(new URL('notes.md', ROOT), notes);
  writeFileSync(new URL('package.json', ROOT), `${JSON.stringify(project, undefined, 2)}\n`);
  for (const stamps of [projectStamps, releaseStamps]) writeFiles(ROOT, stampedFiles(ROOT, stamps(project)));

  const { version } = project;
  const prerelease = isPrerelease(project);
  const movingTags = prerelease ? [] : [version.replace(/\.\d+$/, ''), 'latest'];
  const tags = [version, ...movingTags].map((each) => `${image}:${each}`).join(',');
  const outputs = { image, tags, charts, prerelease, created: new Date().toISOString() };
  for (const [name, value] of Object.entries(outputs)) appendFileSync(outputFile, `${name}=${value}\n`);
  if (committed.repository !== repository) {
    console.log(
      `::warning::The charts and the manual in Git still name ${committed.repository}: run \`npm pkg set repository=${repository} && npm run generate\`, and commit the result.`,
    );
  }
}

try {
  prepare();
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 1;
}
