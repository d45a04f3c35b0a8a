import { installVariables, type Project } from '../../generate/addresses.ts';
import { sectionOf } from '../changelog.ts';
import { filesOf } from './release-stamps.ts';

/**
 * Returns the text of a release: how to install it, and its section of the changelog. The text is not shown within the
 * repository, so its links are absolute.
 *
 * @throws Error if the changelog has no section for the version
 */
export function releaseNotes(changelog: string, project: Project): string {
  const { version } = project;
  const changes = sectionOf(changelog, version);
  if (changes === undefined) {
    throw new Error(
      `CHANGELOG.md has no section for version ${version}: write "## [${version}] - DATE" and what users get.`,
    );
  }
  const text = [
    'To install this version, set these variables, and follow the [instructions](docs/development/releasing.md#installing-a-release):',
    '',
    '```sh',
    installVariables(project),
    '```',
    '',
    changes,
  ];
  return `${text.join('\n').replaceAll(/(?<=\]\()(?![a-z]+:|#)/g, () => filesOf(project))}\n`;
}
