import { expect } from 'chai';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';

type Guests = NonNullable<ScenarioDocument['guests']>;

const SIZE = { cpus: 1, memory: '256Mi' } as const;
const disks = [{ storage: 'local-lvm', size: '8Gi' }];
const storages = [
  { name: 'ceph-vm', type: 'rbd', content: 'images,rootdir', shared: true },
  { name: 'local-lvm', type: 'lvmthin', content: 'images,rootdir' },
] as const;
/** The load is even, so the plan itself reads none of these guests. */
const HOME_LAB: Guests = [
  { ...SIZE, vmid: 100, type: 'qemu', name: 'router', node: 'pve1', disks },
  { ...SIZE, vmid: 101, type: 'lxc', name: 'dns', node: 'pve2', disks },
  { ...SIZE, vmid: 102, type: 'lxc', name: 'proxy', node: 'pve3', disks },
];

describe('what can move, according to cslb plan', () => {
  const labs = liveLabs();

  async function planOf(guests: Guests, ...args: readonly string[]) {
    const { env, clock } = await labs.start({ guests, storages });
    return (await runCslb(['plan', ...args], { env, clock: clock() })).stdout;
  }

  it('does not count guests as able to move if all of them stay for now', async () => {
    const guests: Guests = [110, 111].map((vmid) => ({
      ...SIZE,
      vmid,
      type: 'qemu',
      node: 'pve1',
      lock: 'backup',
    }));
    expect(await planOf(guests))
      .to.include('2 guests stay for now')
      .and.not.include('can move');
    expect(await planOf([...guests, ...HOME_LAB.slice(1)]))
      .to.include('2 guests cannot move:')
      .and.not.include('can move');
    const free = { ...SIZE, vmid: 102, type: 'qemu', node: 'pve2' } as const;
    expect(await planOf([...guests, free])).to.include('of 3 running guests can move.');
  });

  it('names the local disk of a guest whose move would not have helped either', async () => {
    const large = { cpus: 1, memory: '48Gi', demand: { cpu: 0.1, memory: '44Gi' } } as const;
    const guests: Guests = [{ ...large, vmid: 100, type: 'qemu', name: 'docker', node: 'pve1', disks }];
    const stdout = await planOf(guests, '--strategy', 'Optimize');
    expect(stdout).to.include(
      'The only running guest cannot move.\n   - docker (100): it has disks on local storage',
    );
  });

  it('comes first for containers and local disks, with every setting that they need under --verbose', async () => {
    const stdout = await planOf(HOME_LAB, '--verbose');
    expect(stdout.replaceAll(/\s+/g, ' '))
      .to.match(
        /^None of 3 running guests can move\. - dns \(101\): it is a container [^.]*\. The same goes for proxy \(102\)\./,
      )
      .and.match(
        / To let 3 guests move, set `migration.containers: Restart` \(.*?\) and `migration.localDisks: true` \(.*?\)\. /,
      );
    expect(stdout).to.include('router (100): it has disks on local storage');
    expect(stdout.split('\n').filter((line) => line.length > 80)).to.deep.equal([]);
  });

  it('names no setting to change in a balanced cluster', async () => {
    expect(await planOf(HOME_LAB))
      .to.include('None of 3 running guests can move.')
      .and.not.include('To let');
  });

  it('is all of them once those settings are made', async () => {
    const policy = labs.save(
      'policy.yaml',
      `{apiVersion: pve-cslb.io/v1alpha1, kind: BalancePolicy, metadata: {name: lab},
        spec: {clusterRef: {name: lab}, migration: {containers: Restart, localDisks: true}}}`,
    );
    const { movability } = JSON.parse(await planOf(HOME_LAB, '--policy', policy, '--output', 'json'));
    expect(movability).to.deep.equal({ guests: 3, movable: 3, others: [] });
  });

  it('stays open for a cluster that is too large to read for it', async () => {
    const guests: Guests = Array.from({ length: 102 }, (_, index) => ({
      ...SIZE,
      vmid: 100 + index,
      type: 'qemu',
      name: `vm-${index}`,
      node: `pve${1 + (index % 3)}`,
    }));
    expect(await planOf(guests)).to.include(
      'Up to 102 of 102 running guests can move. 102 have not been fully checked.',
    );
  });
});
