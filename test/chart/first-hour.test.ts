// @extended
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { V1Deployment, V1ObjectMeta, V1ReplicaSet } from '@kubernetes/client-node';
import { expect } from 'chai';
import type { ScenarioDocument } from '../../simulator/scenario/document.ts';
import { shellQuote } from '../../src/lib/text/shell-quote.ts';
import { type ChartLab, openChartLab, portValues } from '../support/chart/chart-lab.ts';
import { builtMain } from '../support/commands/built-program.ts';
import { ADMIN_PASSWORD, initClusters } from '../support/commands/init-cluster.ts';
import { openPluginShell, type PluginShell } from '../support/commands/kubectl-plugin.ts';
import { runInTerminal } from '../support/commands/pseudo-terminal.ts';
import { createPod } from '../support/pods/pod-objects.ts';

const CHART = fileURLToPath(new URL('../../helm/pve-cslb-operator', import.meta.url));
const SYSTEM = 'pve-cslb-system';
const COLUMNS = 80;
const REPLIES = { '[y/N] ': 'y', 'root@pam: ': ADMIN_PASSWORD, 'Ctrl-C to stop.\r\n': '\u0003' };
/** A terminal may break these lines: commands to paste, and lines that are one long word. */
const UNBREAKABLE = /^ *(`?(kubectl|cslb|pveum|rm) |\S+$)/;

function guest(vmid: number, name: string, node: string, gib: number, kind: 'vm' | 'local' | 'container') {
  return {
    ...{ vmid, name, node, cpus: 2, memory: `${gib}Gi`, demand: { cpu: 0.2, memory: `${gib * 850}Mi` } },
    type: kind === 'container' ? ('lxc' as const) : ('qemu' as const),
    disks: [{ storage: kind === 'vm' ? 'nas' : 'local-lvm', size: '16Gi' }],
  };
}

/** Three small nodes. Only two VMs on the full one are on shared storage. */
const HOME_LAB: Partial<ScenarioDocument> = {
  nodes: ['pve1', 'pve2', 'pve3'].map((name) => ({ name, cpus: 8, memory: '32Gi' })),
  storages: [
    { name: 'nas', type: 'nfs', content: 'images,rootdir', shared: true, size: '4Ti' },
    { name: 'local-lvm', type: 'lvmthin', content: 'images,rootdir' },
  ],
  guests: [
    guest(100, 'opnsense', 'pve1', 4, 'local'),
    guest(101, 'nextcloud', 'pve1', 8, 'vm'),
    guest(102, 'gitlab', 'pve1', 8, 'vm'),
    guest(103, 'homeassistant', 'pve1', 4, 'local'),
    guest(104, 'pihole', 'pve1', 1, 'container'),
    guest(105, 'jellyfin', 'pve2', 6, 'container'),
    guest(106, 'unifi', 'pve2', 2, 'container'),
    guest(107, 'backup', 'pve3', 4, 'local'),
  ],
};

describe('the first hour, in a terminal of 80 columns with the default settings', () => {
  let lab: ChartLab;
  let shell: PluginShell;

  before(async () => {
    lab = await openChartLab();
    shell = await openPluginShell(lab.controlPlane.adminKubeconfig);
    symlinkSync(await builtMain(), join(shell.environment.HOME ?? '', 'cslb'));
    await lab.helm(
      ['install', 'pve-cslb-operator', CHART, '-n', SYSTEM, '--create-namespace'],
      await portValues(),
    );
  });

  // This may skip the tests, and `after` then still needs the lab.
  const start = initClusters();

  after(async () => {
    shell.close();
    await lab.close();
  });

  /** Types a command, and checks its exit code, its output and that its lines fit. */
  async function type(command: string, shows: RegExp, exitCode = 0): Promise<string> {
    const script = `stty cols ${COLUMNS} rows 24; exec ${command}`;
    const { code, screen } = await runInTerminal(`sh -c ${shellQuote(script)}`, shell.environment, REPLIES)
      .ended;
    const transcript = `$ ${command}\n${screen}`;
    expect(code, transcript).to.equal(exitCode);
    expect(screen.replace(/\s+/g, ' '), transcript).to.match(shows);
    const broken = screen.split('\n').filter((line) => line.length > COLUMNS && !UNBREAKABLE.test(line));
    expect(broken, transcript).to.deep.equal([]);
    return screen;
  }

  it('leads from `cslb init` through every command to a migration, without Kubernetes @search', async () => {
    const cluster = await start({ scenario: HOME_LAB, speed: 5 });
    await type(`cslb init ${cluster.host}`, /2 of 8 running guests can move/);
    await type('cslb plan', /Using cluster lab .*pve1 → pve\d.* cslb balance $/);
    await type('cslb check', /Using cluster lab .*At worst \(pve1\), .*3 guests would stay down/);
    await type('cslb place --memory 2Gi --cpus 1', /pve3/);
    await type('cslb snapshot "$HOME/lab.json"', /Using cluster lab/);
    await type('cslb ui', /http:\/\/127\.0\.0\.1/);
    expect(cluster.writes().filter(({ path }) => path.endsWith('/migrate'))).to.deep.equal([]);
    await type('cslb balance', /Start \d migrations?\? .* migrations? succeeded/);
  });

  it('says why the operator has no ready pod, before it contacts Proxmox', async () => {
    const cluster = await start();
    const init = (...flags: readonly string[]) =>
      shell.run(['kubectl cslb init', cluster.host, ...flags].join(' '));
    expect((await init('--timeout', '1ms')).stderr).to.include('does not run (0 of 1 replica ready)');
    const { api } = lab.controlPlane;
    const { spec } = await api.read<V1Deployment>('apps/v1', 'Deployment', SYSTEM, 'pve-cslb-operator');
    await createPod(lab.controlPlane, SYSTEM, 'unpulled', spec?.template ?? {});
    const waiting = { reason: 'ImagePullBackOff', message: 'Back-off pulling image' };
    const container = { name: 'operator', image: 'cslb', imageID: '', ready: false, restartCount: 0 };
    const patch = JSON.stringify({ status: { containerStatuses: [{ ...container, state: { waiting } }] } });
    await lab.kubectl(['patch', 'pod/unpulled', '-n', SYSTEM, '--subresource=status', '--patch', patch]);
    const { code, stderr } = await init();
    expect(code).to.equal(2);
    expect(stderr).to.include('0 of 1 replica ready; ImagePullBackOff: Back-off pulling image');
    expect((await shell.run(/kubectl describe .*/.exec(stderr)?.[0] ?? 'false')).stdout).to.include(
      'unpulled',
    );
    expect(cluster.simulator.requests()).to.deep.equal([]);
  });

  it("waits for the new pod of a corrected Deployment, and does not quote the old pod's error", async () => {
    const { api } = lab.controlPlane;
    const deployment = await api.read<V1Deployment>('apps/v1', 'Deployment', SYSTEM, 'pve-cslb-operator');
    const { selector, template } = deployment.spec ?? {};
    const ownedBy = (kind: string, { name, uid }: V1ObjectMeta = {}) => ({
      ownerReferences: [{ apiVersion: 'apps/v1', kind, name, uid }],
    });
    const createReplicaSet = (revision: string) =>
      api.create<V1ReplicaSet>({
        ...{ apiVersion: 'apps/v1', kind: 'ReplicaSet', spec: { selector, template } },
        metadata: {
          ...{ name: `revision-${revision}`, namespace: SYSTEM, labels: template?.metadata?.labels },
          ...{ annotations: { 'deployment.kubernetes.io/revision': revision } },
          ...ownedBy('Deployment', deployment.metadata),
        },
      });
    const patch = JSON.stringify({ metadata: ownedBy('ReplicaSet', (await createReplicaSet('1')).metadata) });
    await lab.kubectl(['patch', 'pod/unpulled', '-n', SYSTEM, '--patch', patch]);
    await createReplicaSet('2');
    const { stderr } = await shell.run(`kubectl cslb init ${(await start()).host} --timeout 1s`);
    expect(stderr).to.include('does not run (0 of 1 replica ready)').and.not.include('ImagePullBackOff');
  });

  it('leads from `kubectl cslb init` through every command to an approved migration', async () => {
    await lab.startOperator(SYSTEM, 'pve-cslb-operator');
    const cluster = await start({ scenario: HOME_LAB, speed: 5 });
    const until = lab.objects(SYSTEM).policyWhen;
    const first = await type(`kubectl cslb init ${cluster.host} --namespace ${SYSTEM}`, /pve1 → pve\d/);
    await type('kubectl cslb status', /Using namespace pve-cslb-system.*guests can move/);
    await type('kubectl cslb plan', /pve1 → pve\d/);
    await type('kubectl cslb why pihole', /container/);
    await type('kubectl cslb check', /placement\.failures/, 1);
    await type('kubectl cslb ui', /http:\/\/127\.0\.0\.1/);
    await type('kubectl cslb run', /lab/);

    await shell.run(/^ +(kubectl patch .*)$/m.exec(first)?.[1] ?? expect.fail(first));
    await until('lab', 'awaits approval', ({ status }) => status?.activity === 'AwaitingApproval');
    await type('kubectl cslb approve', /Approved plan/);
    await until('lab', 'has migrated', ({ status }) => status?.history !== undefined && !status.inFlight);
    const history = await type('kubectl cslb history', /Succeeded/);
    await type(`kubectl cslb undo ${/nextcloud|gitlab/.exec(history)?.[0]}`, /qm migrate 10\d pve1/);
    await type('kubectl cslb suspend', /is suspended/);
    await type('kubectl cslb resume', /no longer suspended/);
    await type('kubectl cslb drain pve2', /Accept this downtime.*pve2 is drained/);
    await type('kubectl cslb reboot pve3', /kubectl cslb init HOST --maintenance/, 3);
    await type(`kubectl cslb init ${cluster.host} --maintenance`, /grant cslb-maintenance.*Ready/);
    await type('kubectl cslb stop --all', /is stopped/);
  });
});
