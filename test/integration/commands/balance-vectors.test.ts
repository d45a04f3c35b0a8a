// @extended: It is slow.
import { expect } from 'chai';
import { isOperatorError } from '../../../src/lib/errors.ts';
import { createSnapshotReader, type SnapshotReader } from '../../../src/proxmox/snapshots/snapshot.ts';
import { type CslbVector, cslbVectors, expectedMoves } from '../../support/balancing/cslb-vectors.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { searchUnless } from '../../support/properties/searches.ts';
import { type LoopbackServer, startLoopbackServer } from '../../support/proxmox-api/loopback-server.ts';

const PRIVILEGES = ['VM.Audit', 'VM.Migrate', 'Sys.Audit', 'Datastore.Audit', 'Pool.Audit'];
/** What the recorded states lack, because no plan needs it. */
const UNRECORDED: Readonly<Record<string, unknown>> = {
  '/access/permissions': { '/': Object.fromEntries(PRIVILEGES.map((privilege) => [privilege, 1])) },
  '/nodes/localhost/certificates/info': [],
};

/** The defaults of the command, without the room that nodes keep. */
const POLICY = `{apiVersion: pve-cslb.io/v1alpha1, kind: BalancePolicy, metadata: {name: lab},
  spec: {clusterRef: {name: lab}, stabilization: {minimumGain: 0%}, placement: {overcommit: {memory: Unlimited}}}}`;

/** The options that pve-cslb was given. */
function optionsOf({ settings, expected }: CslbVector): readonly string[] {
  return [
    ...['--tolerance', String(settings.tolerance), '--max-migrations', String(settings.maxMigrations)],
    ...['--percent-cpu', String(expected.percentCpu), '--percent-mem', String(expected.percentMem)],
    ...settings.excludeNodes.flatMap((node) => ['--exclude-node', node]),
    ...settings.excludeVmids.flatMap((vmid) => ['--exclude-vmid', String(vmid)]),
    ...settings.excludeTypes.flatMap((type) => ['--exclude-type', type]),
  ];
}

describe('cslb balance on a live cluster', () => {
  const files = liveLabs();
  let server: LoopbackServer;
  let cluster: SnapshotReader;

  async function answer(path: string): Promise<{ readonly status: number; readonly data: unknown }> {
    if (Object.hasOwn(UNRECORDED, path)) return { status: 200, data: UNRECORDED[path] };
    try {
      return { status: 200, data: (await cluster.get(path, {}, new AbortController().signal)).data };
    } catch (error) {
      if (!isOperatorError(error, 'NotImplemented')) throw error;
      return { status: 501, data: null };
    }
  }

  before(async () => {
    server = await startLoopbackServer({
      async handler(request, response) {
        const { pathname } = new URL(request.url ?? '', 'https://localhost');
        const { status, data } = await answer(decodeURIComponent(pathname).replace('/api2/json', ''));
        response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify({ data }));
      },
    });
  });
  after(() => server.close());

  for (const [index, vector] of cslbVectors.entries()) {
    it(`decides in the recorded state ${vector.name} as pve-cslb did${searchUnless(index % 4 === 0)}`, async () => {
      cluster = createSnapshotReader(vector.snapshot);
      const args = [
        'balance',
        '--dry-run',
        '--containers',
        'restart',
        '-q',
        '-o',
        'json',
        ...['--policy', files.save('policy.yaml', POLICY)],
        ...optionsOf(vector),
      ];
      const env = {
        CSLB_PROXMOX_NODE: server.url,
        CSLB_TOKEN_ID: 'balancer@pve!cslb',
        CSLB_TOKEN_SECRET: 'secret',
        CSLB_FINGERPRINT: server.fingerprint,
        XDG_STATE_HOME: '/nowhere',
      };
      const { stdout, stderr, code } = await runCslb(args, { env });
      expect(stderr).to.equal('');
      const { found, plan } = JSON.parse(stdout);
      const moves = (plan?.migrations ?? []).map(
        ({ vmid, type, source, target }: Record<string, unknown>) => ({
          vmid,
          type,
          source,
          target,
        }),
      );

      expect(code).to.equal(0);
      expect(found === 'Balanced').to.equal(vector.expected.balanced);
      expect(moves).to.deep.equal(expectedMoves(vector));
    });
  }
});
