// @extended: It runs many variants on the simulator.

import { expect } from 'chai';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';

describe('cslb balance', () => {
  const labs = liveLabs();

  async function migrate(traits: Partial<GuestDocument>) {
    const usual = {
      type: 'qemu',
      node: 'pve1',
      cpus: 2,
      memory: '16Gi',
      demand: { memory: '15Gi' },
    } as const;
    const guests = [
      { ...usual, vmid: 100, ...traits },
      { ...usual, vmid: 101, tags: ['pve-cslb-ignore'] },
    ];
    const { env, clock } = await labs.start({ guests });
    const args = 'balance --strategy Optimize --containers restart -o json'.split(' ');
    const { code, stdout, stderr } = await runCslb(args, { env, clock: clock() });
    expect(code, stderr).to.equal(0);
    return { stderr, downtimeSeconds: JSON.parse(stdout).migrations[0].downtimeSeconds };
  }

  for (const [type, min, max] of [
    ['qemu', 0.001, 0.1],
    ['lxc', 5, 60],
  ] as const) {
    it(`reports the usual downtime of a ${type} guest without a warning`, async () => {
      const { stderr, downtimeSeconds } = await migrate({ type });
      expect(downtimeSeconds).to.be.within(min, max);
      expect(stderr)
        .to.include('Downtime: ')
        .and.not.match(/paused|converg/);
    });
  }

  it('reports the time from the shutdown to the end of the start as the downtime of a container that HA moves', async () => {
    const quick = await migrate({ type: 'lxc', haState: 'started', shutdown: '5s' });
    const slow = await migrate({ type: 'lxc', haState: 'started', shutdown: '45s' });
    expect(quick.downtimeSeconds).to.be.within(6, 40);
    expect(slow.downtimeSeconds).to.be.within(46, 80);
  });

  for (const [title, traits] of [
    ['a busy VM', {}],
    ['a busy VM that HA moves', { haState: 'started' }],
  ] as const) {
    it(`warns that the migration of ${title} does not converge, and reports the long pause`, async () => {
      const { stderr, downtimeSeconds } = await migrate({ ...traits, hotMemory: '2Gi' });
      expect(downtimeSeconds).to.be.above(1);
      expect(stderr)
        .to.include('not converging within the allowed downtime of 1.6s')
        .and.include(`paused the VM for ${downtimeSeconds}s`)
        .and.not.include('100%');
    });
  }
});
