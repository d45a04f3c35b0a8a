/**
 * Records this checkout's public interfaces and stored data in `test/fixtures/released/COMMIT/`. The tests
 * compare every later version with the recording (docs/development/releasing.md). Entries identical to an
 * earlier release's are omitted.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { stopSharedControlPlane } from '../../test/support/control-plane/shared-control-plane.ts';
import { RELEASES_FOLDER, readReleases } from '../../test/support/released/release-folder.ts';
import { CHARTS, chartValues } from './record/chart-values.ts';
import { recordCommands } from './record/commands.ts';
import { crds } from './record/crds.ts';
import { seal } from './record/digests.ts';
import { jsonText } from './record/json-text.ts';
import { manifests } from './record/manifests.ts';
import { metrics } from './record/metrics.ts';
import { recordOutcomes } from './record/outcomes.ts';
import { SITUATIONS } from './record/situations.ts';
import { storedRuns } from './record/stored-runs.ts';
import { storedSituations } from './record/stored-situations.ts';

const root = fileURLToPath(new URL('../../', import.meta.url));
const git = (...args: readonly string[]) => execFileSync('git', args, { cwd: root, encoding: 'utf8' }).trim();

const changed = git('status', '--porcelain', '--', 'src', 'simulator', 'crds', 'helm', 'docs', 'examples');
const commit = git('rev-parse', '--short=7', 'HEAD');
const folder = `${RELEASES_FOLDER}${commit}/`;
if (changed !== '') fail(`These files are not committed, so no commit has what they offer:\n${changed}`);
else if (existsSync(folder)) fail(`${folder} exists. What a release offered never changes.`);
else await record();

async function record(): Promise<void> {
  const earlier = readReleases();
  const save = (file: string, text: string) => writeFileSync(`${folder}${file}`, text);
  try {
    const situations = { ...(await storedSituations(SITUATIONS)), balance: await storedRuns() };
    const series = await metrics();
    mkdirSync(`${folder}files`, { recursive: true });
    save('crds.json', jsonText(crds()));
    const accepted = withoutKnown(
      await manifests(),
      earlier.map((release) => release.manifests),
    );
    save('manifests.json', jsonText(accepted));
    const values = CHARTS.map((chart) => [
      chart,
      withoutKnown(
        chartValues(chart),
        earlier.map((release) => release.values[chart] ?? {}),
      ),
    ]);
    save('values.json', jsonText(Object.fromEntries(values)));
    save('metrics.txt', `${series.join('\n')}\n`);
    save('situations.json', jsonText(situations));
    save('commands.json', jsonText(await recordCommands(`${folder}files/`, situations)));
    await recordOutcomes(commit, root);
    seal(RELEASES_FOLDER, commit);
  } finally {
    await stopSharedControlPlane();
  }
  console.log(`Recorded ${folder}. Commit it with its outcomes; afterwards, it never changes.`);
}

function withoutKnown<T>(
  entries: ReadonlyMap<string, T>,
  earlier: readonly Readonly<Record<string, T>>[],
): Readonly<Record<string, T>> {
  const known = new Set(earlier.flatMap((each) => Object.values(each).map((value) => JSON.stringify(value))));
  return Object.fromEntries([...entries].filter(([, value]) => !known.has(JSON.stringify(value))));
}

function fail(message: string): void {
  console.error(message);
  process.exitCode = 1;
}
