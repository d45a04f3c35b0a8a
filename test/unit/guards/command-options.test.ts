import { expect } from 'chai';
import type { BalanceValues } from '../../../src/commands/balance/balance-options.ts';
import { createBalanceWorld, stateFileText } from '../../support/commands/balance-world.ts';
import { failingTarget, harmedGuest, holdByCommand, incidents } from '../../support/guards/earlier-work.ts';
import {
  addGuests,
  atFirstRequest,
  BOTH,
  changeGuest,
  FIRST,
  NODE_COUNT,
  requestsOf,
  SECOND,
  showGuest,
  showNode,
  using,
  WITHOUT_101,
  WITHOUT_PVE4,
} from '../../support/guards/small-cluster.ts';
import { killableReboot } from '../../support/maintenance/killable-command.ts';
import { policySpec } from '../../support/policies/policy-spec.ts';
import type { FakeProxmoxCluster } from '../../support/proxmox-cluster/fake-proxmox-cluster.ts';

type Given = (proxmox: FakeProxmoxCluster) => void;

describe('an option of cslb balance', () => {
  const cases: readonly (readonly [BalanceValues, readonly string[], Given?])[] = [
    [{}, BOTH],
    [{ 'dry-run': true }, []],
    [{ tolerance: '0.9' }, []],
    [{ 'max-migrations': '1' }, [FIRST]],
    [{ 'exclude-node': ['pve4'] }, WITHOUT_PVE4],
    [{ 'exclude-vmid': ['101'] }, WITHOUT_101],
    [{ 'exclude-type': ['qemu'] }, []],
    [
      { 'percent-mem': '1' },
      [],
      (proxmox) => {
        for (let node = 1; node <= NODE_COUNT; node += 1) showNode(proxmox, `pve${node}`, using(20));
      },
    ],
    [
      { containers: 'restart' },
      [`${FIRST} container`, SECOND],
      (proxmox) => changeGuest(proxmox, 101, { type: 'lxc' }),
    ],
    [{ 'ignore-tie': ['BackupJob'] }, BOTH, (proxmox) => proxmox.backedUpOn.set(101, 'pve1')],
    [{ 'proxlb-tags': true }, WITHOUT_101, (proxmox) => showGuest(proxmox, 101, { tags: ['plb_ignore_db'] })],
  ];
  for (const [flags, requests, given] of cases) {
    it(`${JSON.stringify(flags)} results in the requests [${requests.join(', ')}]`, async () => {
      const { proxmox, run } = createBalanceWorld({
        flags: { tolerance: '0.1', ...flags },
        emptyNodes: NODE_COUNT,
      });
      addGuests(proxmox);
      given?.(proxmox);
      await run({ killedAfterMs: 1_000 });
      expect(requestsOf(proxmox)).to.deep.equal(requests);
    });
  }

  it('--proxlb-tags keeps the rest of the placement of --policy', async () => {
    const policy = policySpec({ placement: { drainNodes: ['pve4'] } });
    const { proxmox, run } = createBalanceWorld({
      flags: { 'proxlb-tags': true },
      policy,
      emptyNodes: NODE_COUNT,
    });
    addGuests(proxmox);
    await run({ killedAfterMs: 1_000 });
    expect(requestsOf(proxmox)).to.deep.equal(WITHOUT_PVE4);
  });
});

describe('the first request of cslb reboot', () => {
  type Reboot = ReturnType<typeof killableReboot>;

  async function firstRequest({ proxmox, calls, run }: Reboot, flags = {}): Promise<string | undefined> {
    atFirstRequest(proxmox, () => calls.crashAt({ at: 1, when: 'Before' }));
    await run(flags);
    return requestsOf(proxmox)[0];
  }

  for (const [avoidedNode, open] of [
    ['pve3', 'pve6'],
    ['pve6', 'pve3'],
  ] as const) {
    const situations: Readonly<Record<string, (reboot: Reboot) => unknown>> = {
      'the state lists it as failing': ({ proxmox, store }) =>
        store.write(stateFileText(proxmox, failingTarget(proxmox, avoidedNode))),
      'it has harmed two guests': ({ proxmox, store }) =>
        store.write(stateFileText(proxmox, {}, incidents(proxmox, avoidedNode))),
    };
    for (const [situation, arrange] of Object.entries(situations)) {
      it(`avoids ${avoidedNode} if ${situation}${avoidedNode === 'pve3' ? '' : ' @extended'}`, async () => {
        const reboot = killableReboot();
        await arrange(reboot);
        expect(await firstRequest(reboot)).to.equal(`302 pve5 ${open}`);
      });
    }
  }

  it('is not sent while another command keeps a node empty @extended', async () => {
    const { proxmox, run, output } = killableReboot();
    holdByCommand(proxmox, 'pve6');
    await run({}, 150);
    expect([requestsOf(proxmox), proxmox.power.requests]).to.deep.equal([[], []]);
    expect(output()).to.match(/only\s+one\s+node\s+may\s+be\s+down/);
  });

  it('is not sent while the state lists a harmed guest', async () => {
    const { proxmox, store, run } = killableReboot();
    proxmox.addGuest(601, 'pve6');
    await store.write(stateFileText(proxmox, {}, harmedGuest(proxmox)));
    expect(await run({})).to.equal(3);
    expect([requestsOf(proxmox), proxmox.power.requests]).to.deep.equal([[], []]);
  });

  it('is not sent if the command may have lost its lock', async () => {
    const { proxmox, run } = killableReboot(undefined, { isCertain: () => false });
    await run({}, 150);
    expect([requestsOf(proxmox), proxmox.power.requests]).to.deep.equal([[], []]);
  });

  it('has the bandwidth limit of --policy', async () => {
    const reboot = killableReboot(policySpec({ migration: { bandwidthLimit: '50Mi' } }));
    expect(await firstRequest(reboot)).to.match(/^302 pve5 pve. bwlimit=50Mi$/);
  });

  it('moves a container with --restart-containers', async () => {
    const reboot = killableReboot();
    changeGuest(reboot.proxmox, 302, { type: 'lxc' });
    expect(await firstRequest(reboot, { 'restart-containers': true })).to.match(/^302 pve5 pve. container$/);
  });

  it('moves local disks with --copy-local-disks', async () => {
    const reboot = killableReboot();
    reboot.proxmox.withLocalDisks.add(302);
    expect(await firstRequest(reboot, { 'copy-local-disks': true })).to.match(
      /^302 pve5 pve. with-local-disks$/,
    );
  });
});
