// @extended: It is slow.
import { expect } from 'chai';
import { isTimeZone } from '../../src/api/validation/schedule-warnings.ts';
import { validatePolicy } from '../../src/api/validation/validate-manifest.ts';
import { createTestNamespace, sharedControlPlane } from '../support/control-plane/shared-control-plane.ts';
import { installCrds } from '../support/crds/install-crds.ts';
import { policyManifest } from '../support/crds/manifests.ts';

/** The maximum number of windows in a policy. */
const BATCH = 32;

/** Unlisted time zone names, and invalid ones. */
const OTHERS = [
  ...[
    'UTC',
    'GMT',
    'CET',
    'EST',
    'EST5EDT',
    'PST',
    'PST8PDT',
    'BST',
    'IST',
    'Zulu',
    'GB-Eire',
    'W-SU',
    'Etc/GMT+1',
  ],
  ...['US/Pacific', 'Asia/Calcutta', 'Europe/Kiev', 'America/Buenos_Aires', '+01:00', '-0530', '+01'],
  ...[
    'Mars',
    'Mars/Olympus',
    'Europe/Berln',
    'Europe',
    'Europe/',
    '/Berlin',
    'UTC+1',
    'Local',
    'posix/UTC',
    'a b',
  ],
];

const SPELLINGS = OTHERS.flatMap((name) => [name.toUpperCase(), ` ${name}`, name.replaceAll('_', ' ')]);

describe('the time zones of windows', () => {
  const known = [...Intl.supportedValuesOf('timeZone'), ...OTHERS];
  const names = [...new Set([...known, ...known.map((name) => name.toLowerCase()), ...SPELLINGS])];
  const batches = Array.from({ length: Math.ceil(names.length / BATCH) }, (_, index) =>
    names.slice(index * BATCH, (index + 1) * BATCH),
  );
  const manifests = batches.map((zones, index) =>
    policyManifest(
      { windows: zones.map((timeZone) => ({ schedule: '0 22 * * *', duration: '6h', timeZone })) },
      { name: `zones-${index}` },
    ),
  );

  /** `zones-1[3]` for the fourth window of the second policy. */
  let refusedOffline: readonly string[];

  before(() => {
    refusedOffline = manifests.flatMap((manifest, index) => {
      const validation = validatePolicy(JSON.parse(manifest));
      const problems = validation.kind === 'Invalid' ? validation.problems : [];
      return problems.map(({ path }) => `zones-${index}${/\[\d+\]/.exec(path)?.[0]}`);
    });
  });

  it('that the operator knows are all accepted offline', () => {
    const refused = names.filter((_, index) =>
      refusedOffline.includes(`zones-${Math.floor(index / BATCH)}[${index % BATCH}]`),
    );
    expect(refused).to.include.members(['Europe/Berln', 'a b']);
    expect(refused.filter(isTimeZone)).to.deep.equal([]);
  });

  it('are validated alike by the API server and offline, in every spelling', async () => {
    const controlPlane = await sharedControlPlane();
    const namespace = await createTestNamespace('zones');
    await installCrds(controlPlane);
    const { stderr } = await controlPlane.kubectl(
      ['--namespace', namespace, 'create', '--dry-run=server', '--filename=-'],
      manifests.join('\n---\n'),
    );
    const refused = stderr.split(/(?="zones-\d+" is invalid)/).flatMap((message) => {
      const [policy = ''] = /zones-\d+/.exec(message) ?? [];
      return [...message.matchAll(/spec\.windows(\[\d+\])\.timeZone/g)].map(([, index]) => policy + index);
    });
    expect([...new Set(refused)].toSorted()).to.deep.equal(refusedOffline.toSorted());
  });
});
