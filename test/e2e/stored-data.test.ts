// @extended: It runs the whole operator for each case.
import { expect } from 'chai';
import { conditionOf, stateOf } from '../support/lab/lab-objects.ts';
import { editing } from '../support/released/edit-situation.ts';
import {
  BASE_RELEASE,
  readRecorded,
  readRelease,
  type Situation,
} from '../support/released/release-folder.ts';
import { fingerprintOf } from '../support/released/resumed-cluster.ts';
import { type UpgradeLab, upgradeLabs } from '../support/released/upgrade-lab.ts';

const MINUTE = 60_000;
const BASE = readRelease(BASE_RELEASE);

const withoutMaintenance = editing('NodeMaintenance', () => undefined);
const guestOf = ({ simulator }: UpgradeLab, id: number) =>
  simulator.cluster.guests().find(({ vmid }) => vmid === id);

async function passGate(lab: UpgradeLab): Promise<void> {
  const { status } = await lab.maintenance();
  await lab.kubectl('annotate', 'nmaint', 'kernel', `pve-cslb.io/pass-gate=${status?.gate?.id}`);
}

describe('an operator that finds what a release stored outside a status', () => {
  const open = upgradeLabs();
  const stored = (file: string, namespace: string) =>
    readRecorded(BASE.name, `stored/${file}`).replaceAll(/\bproxmox\b/g, namespace);

  /** Returns the cluster four minutes after the reboot of a deleted maintenance, which has shut down guest 301. */
  function afterReboot(situation: Situation): Situation {
    const { nodes, guests = [], ...cluster } = situation.cluster;
    const acl = [
      {
        path: '/',
        privileges: [
          'VM.Audit',
          'VM.Migrate',
          'VM.PowerMgmt',
          'Sys.Audit',
          'Sys.PowerMgmt',
          'Datastore.Audit',
          'Pool.Audit',
          'Pool.Allocate',
        ],
      },
    ];
    return {
      ...withoutMaintenance(situation),
      time: '2026-01-05T12:05:00Z',
      cluster: {
        ...cluster,
        users: cluster.users.map((user) => ({
          ...user,
          acl,
          tokens: user.tokens?.map((token) => ({ ...token, acl })) ?? [],
        })),
        nodes: nodes.map((node) => (node.name === 'pve3' ? { ...node, uptime: '2m' } : node)),
        guests: guests.map((guest) =>
          guest.vmid === 301 ? { ...guest, type: 'lxc', node: 'pve3', status: 'stopped' } : guest,
        ),
      },
    };
  }

  it("starts the guest that a deleted maintenance's checkpoint lists", async () => {
    const lab = await open(BASE, 'gated', afterReboot);
    const { namespace } = lab;
    const identity = `lab/${fingerprintOf(lab.simulator.caCertificate)}`;
    const data = JSON.parse(stored('checkpoints.json', namespace).replace(/lab\/[\dA-F:]+/, identity));
    const metadata = { namespace, name: 'checkpoints' };
    const configMap = { apiVersion: 'v1', kind: 'ConfigMap', metadata, data };
    await lab.controlPlane.api.create(configMap);
    lab.startOperator({ checkpointConfigMap: metadata });
    await lab.pass(10 * MINUTE, () => guestOf(lab, 301)?.status === 'running');

    expect(guestOf(lab, 301)).to.include({ node: 'pve3', status: 'running' });
  });

  it("starts the guest that the reboot lock's comment lists", async () => {
    const comment = stored('lock-comment.txt', 'gone').trimEnd();
    const lab = await open(BASE, 'gated', (situation) => {
      const { cluster, ...rest } = afterReboot(situation);
      return { ...rest, cluster: { ...cluster, pools: [{ name: 'pve-cslb-reboot', comment }] } };
    });
    lab.startOperator();
    await lab.pass(10 * MINUTE, () => guestOf(lab, 301)?.status === 'running');

    expect(guestOf(lab, 301)).to.include({ node: 'pve3', status: 'running' });
  });

  it('uncordons a Node whose annotation names a deleted maintenance', async () => {
    const lab = await open(BASE, 'gated', withoutMaintenance);
    const { namespace: name, controlPlane } = lab;
    const node = {
      apiVersion: 'v1',
      kind: 'Node',
      metadata: { name, annotations: JSON.parse(stored('node-annotations.json', name)) },
      spec: { unschedulable: true },
      status: { conditions: [{ type: 'Ready', status: 'True' }] },
    };
    await controlPlane.api.create(node);
    lab.startOperator({ looksForNodes: true, evictsPods: true });
    await lab.pass(4 * MINUTE);
    const left = await lab.kubectl(
      'get',
      'node',
      name,
      '--output=jsonpath={.spec.unschedulable}{.metadata.annotations}',
    );
    await lab.kubectl('delete', 'node', name);

    expect(left).to.equal('');
  });

  it("takes a harmed guest from a policy's harm copy, if the PveCluster was created again", async () => {
    const uid = '5b0c1f0e-7c53-4f0a-9d52-0d6a3c1e8b47';
    const recreated = editing('PveCluster', ({ status: _, metadata, ...cluster }) => ({
      ...cluster,
      metadata: { ...metadata, uid },
    }));
    const lab = await open(BASE, 'harmed', recreated);
    lab.simulator.control.setGuestStatus(101, 'paused');
    lab.startOperator();
    await lab.pass(3 * MINUTE);

    expect((await lab.cluster()).status?.harmedGuests?.map(({ vmid }) => vmid)).to.deep.equal([101]);
    expect(stateOf(await lab.policy(), 'Stalled')).to.equal('True GuestHarmed');
  });
});

describe('an operator that finds an object in an old shape', () => {
  const open = upgradeLabs();

  it('watches the guest in failingTargets[].downGuest, and stalls while that guest is down', async () => {
    const failingTargets = [{ node: 'pve2', since: '2026-01-05T12:00:14Z', failures: 1, downGuest: 101 }];
    const lab = await open(
      readRelease('23be6e9'),
      'resting',
      editing('BalancePolicy', (policy) => ({ ...policy, status: { ...policy.status, failingTargets } })),
    );
    lab.simulator.control.setGuestStatus(101, 'paused');
    lab.startOperator();
    await lab.pass(4 * MINUTE);

    expect(stateOf(await lab.policy(), 'Stalled')).to.equal('True GuestHarmed');
  });

  it('keeps the ID of a plan without specDigest if an edit only spells out a default', async () => {
    const unapproved = editing('BalancePolicy', (policy) => ({
      ...policy,
      metadata: { ...policy.metadata, annotations: {} },
    }));
    const lab = await open(readRelease('0ecce1a'), 'approved', unapproved);
    const { status } = await lab.policy();
    lab.startOperator();
    await lab.pass(MINUTE);
    await lab.kubectl(
      'patch',
      'bpol',
      'lab',
      '--type=merge',
      '--patch={"spec":{"weights":{"cpu":40,"memory":60}}}',
    );
    await lab.pass(MINUTE);
    await lab.kubectl('annotate', 'bpol', 'lab', `pve-cslb.io/approve=${status?.plan?.id}`);
    await lab.pass(5 * MINUTE, () => lab.tasks().includes('101 pve1 pve2 OK'));

    expect(lab.tasks()).to.deep.equal(['101 pve1 pve2 OK']);
  });

  it('ignores a rule that no field manager owns, and says how to delete it', async () => {
    const rules = [{ name: 'removed', type: 'Pin', guests: { vmids: [101] }, nodes: ['pve4'] }];
    const managedFields = [
      {
        manager: 'helm',
        operation: 'Apply',
        apiVersion: 'pve-cslb.io/v1alpha1',
        fieldsType: 'FieldsV1',
        fieldsV1: { 'f:spec': { 'f:mode': {} } },
      },
    ];
    const lab = await open(
      readRelease('7f9d7f4'),
      'resting',
      editing('BalancePolicy', ({ metadata, spec, ...policy }) => ({
        ...policy,
        metadata: { ...metadata, managedFields },
        spec: { ...spec, strategy: 'Optimize', mode: 'DryRun', placement: { ...spec.placement, rules } },
      })),
    );
    lab.startOperator();
    await lab.pass(MINUTE);
    const policy = await lab.policy();
    const [, patch = ''] = /--patch '(.+)'`/.exec(conditionOf(policy, 'Ready')?.message ?? '') ?? [];
    await lab.kubectl('patch', 'bpol', 'lab', '--type=json', `--patch=${patch}`);

    expect(policy.spec.placement.rules).to.deep.equal([]);
    expect(await lab.kubectl('get', 'bpol', 'lab', '--output=jsonpath={.spec.placement.rules}')).to.equal(
      '[]',
    );
  });

  it('reboots the node in the annotation gated-nodes', async () => {
    const lab = await open(
      readRelease('af43b06'),
      'gated',
      editing('NodeMaintenance', ({ metadata, spec, status: _, ...rest }) => ({
        ...rest,
        metadata: { ...metadata, annotations: { 'pve-cslb.io/gated-nodes': '["pve3"]' } },
        spec: { ...spec, nodes: ['_none_'], gates: ['AfterReboot'] },
      })),
    );
    lab.startOperator();
    await lab.pass(10 * MINUTE, () => lab.reboots().length > 0);

    expect(lab.reboots()).to.deep.equal(['pve3']);
  });

  it('returns the guests in status.away without awayFrom to the rebooted node', async () => {
    const lab = await open(
      readRelease('af43b06'),
      'gated',
      editing('NodeMaintenance', ({ spec, status, ...rest }) => ({
        ...rest,
        spec: { ...spec, afterwards: 'Return' },
        status: { ...status, away: [301] },
      })),
    );
    await passGate(lab);
    lab.startOperator();
    await lab.pass(30 * MINUTE, () => guestOf(lab, 301)?.node === 'pve3');

    expect([lab.reboots(), guestOf(lab, 301)?.node]).to.deep.equal([['pve3'], 'pve3']);
  });

  it('finds a reboot by hand during a turn without status.turn, and does not repeat it', async () => {
    const lab = await open(readRelease('3a1ffec'), 'gated');
    await lab.pass(2 * MINUTE);
    lab.simulator.control.reboot('pve3');
    await lab.pass(5 * MINUTE);
    lab.startOperator();
    await lab.pass(MINUTE);
    await passGate(lab);
    await lab.pass(12 * MINUTE);

    expect(lab.reboots()).to.deep.equal([]);
    expect((await lab.maintenance()).status?.nodes?.map(({ state }) => state)).to.deep.equal(['Done']);
  });
});
