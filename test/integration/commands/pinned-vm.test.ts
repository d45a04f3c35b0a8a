// @extended: It is slow.
import { expect } from 'chai';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { findCondition } from '../../../src/api/condition-updates.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { host, policyArguments, vms } from '../../support/commands/memory-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { balancingWorlds } from '../../support/maintenance/balancing-world.ts';
import { ON_ZFS, vm } from '../../support/maintenance/ordinary-clusters.ts';

const PINNED = { affinity: '0-3' };
const HOST_PATH = { args: '-fw_cfg name=opt/a,file=/root/a' };

describe('the failover check for a VM that relies on its node', () => {
  const labs = liveLabs();

  /** Starts three nodes of 32 GiB. VM 201 has 16 GiB, and the VMs on the other nodes are as large as given. */
  function start(neighbourGib: number, traits: Partial<GuestDocument>, firstCpus = 64) {
    const [own] = vms(1, { firstVmid: 201, node: 'pve2', gib: 16 });
    return labs.start({
      nodes: [host('pve1', 32, { cpus: firstCpus }), host('pve2', 32), host('pve3', 32, { cpus: firstCpus })],
      guests: [
        ...vms(1, { firstVmid: 101, node: 'pve1', gib: neighbourGib }),
        ...(own ? [{ ...own, ...traits }] : []),
        ...vms(1, { firstVmid: 301, node: 'pve3', gib: neighbourGib }),
      ],
    });
  }
  const check = (env: Readonly<Record<string, string>>) => runCslb(['check', '--without', 'pve2'], { env });

  for (const [kind, ha] of [
    ['a pinned VM', {}],
    ['a pinned HA VM', { ha: { state: 'started' } }],
  ] as const) {
    it(`answers yes for ${kind} that has room`, async () => {
      const { env } = await start(4, { config: PINNED, ...ha });

      const { code, stdout } = await runCslb(['check'], { env });

      expect(code, stdout).to.equal(0);
    });
  }

  for (const [kind, traits] of [
    ['a pinned VM', { config: PINNED }],
    ['a VM with a host path', { config: HOST_PATH }],
    ['an HA VM with a host path', { config: HOST_PATH, ha: { state: 'started' } }],
  ] as const) {
    it(`answers no for ${kind} that fits nowhere, and says how much memory is missing`, async () => {
      const { env } = await start(20, traits);

      const { code, stdout } = await check(env);

      expect(code, stdout).to.equal(3);
      expect(stdout).to.match(/free or add \d+Gi on pve[13]/i);
    });
  }

  for (const [answer, exitCode, usedGib] of [
    ['yes', 0, 13.5],
    ['no', 3, 13.75],
  ] as const) {
    it(`answers ${answer} for a pinned VM that is within 256 MiB of the room on its only target`, async () => {
      const { env } = await labs.start({
        nodes: ['pve1', 'pve2', 'pve3'].map((name) => host(name, 32)),
        guests: [
          ...vms(1, { firstVmid: 101, node: 'pve1', gib: 14, usedGib }),
          ...vms(1, { firstVmid: 201, node: 'pve2', gib: 16, config: PINNED }),
          ...vms(1, { firstVmid: 301, node: 'pve3', gib: 28 }),
        ],
      });

      const { code, stdout } = await check(env);

      expect(code, stdout).to.equal(exitCode);
    });
  }

  it('answers unknown for a pinned VM that also has a host path, and names only the path as the doubt', async () => {
    const { env } = await start(4, { config: { ...PINNED, ...HOST_PATH } });

    const { code, stdout } = await check(env);

    expect(code).to.equal(1);
    expect(stdout).to.include('(args)').and.not.include('affinity');
  });

  it('answers no for a VM that is pinned to CPUs that no other node has', async () => {
    const { env } = await start(4, { config: { affinity: '32-35' } }, 8);

    const { code, stdout } = await check(env);

    expect(code).to.equal(3);
    expect(stdout).to.include('CPU 35');
  });

  it('lets a pinned VM on a surviving node make room', async () => {
    const { env } = await labs.start({
      nodes: ['pve1', 'pve2', 'pve3'].map((name) => host(name, 32)),
      guests: [
        ...vms(1, { firstVmid: 101, node: 'pve1', gib: 12, config: PINNED }),
        ...vms(1, { firstVmid: 201, node: 'pve2', gib: 24 }),
        ...vms(1, { firstVmid: 301, node: 'pve3', gib: 12, config: PINNED }),
      ],
    });

    const { code, stdout } = await check(env);

    expect(code, stdout).to.equal(0);
  });

  for (const [kind, config] of [
    ['a pinned VM', PINNED],
    ['a VM with a host path', HOST_PATH],
  ] as const) {
    it(`keeps cslb place from using up the room that placement.failures reserves for ${kind}`, async () => {
      const { env } = await start(4, { config });
      const policy = policyArguments(labs, { placement: { failures: 1 } });
      const place = (memory: string) =>
        runCslb(['place', '--memory', memory, '--cpus', '1', '--count', '2', ...policy], { env });

      expect((await place('1Gi')).code).to.equal(0);
      expect((await place('17Gi')).code).to.equal(3);
    });
  }
});

describe('the condition SurvivesNodeLoss for a pinned VM', () => {
  const open = balancingWorlds();

  for (const [status, situation, neighbourGib] of [
    ['True', 'has room', 4],
    ['False', 'fits nowhere', 60],
  ] as const) {
    it(`is ${status} if the VM ${situation}`, async () => {
      const neighbours = [vm(101, 'pve1', neighbourGib, ON_ZFS), vm(301, 'pve3', neighbourGib, ON_ZFS)];
      const pinned = vm(201, 'pve2', 40, { config: PINNED });
      const spec = { mode: 'DryRun', placement: { failures: 1 }, exclusions: { vmids: [101, 301] } };
      const world = await open([...neighbours, pinned], spec);
      const survives = () => findCondition(world.policy().conditions, 'SurvivesNodeLoss');

      await world.minutes(15, () => survives()?.status === status);

      expect(survives()?.status, survives()?.message).to.equal(status);
    });
  }
});
