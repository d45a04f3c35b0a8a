import { expect } from 'chai';
import type { PastReboot } from '../../../src/api/generated/pve-cluster.ts';
import {
  hasTriedKernel,
  hasUntriedKernel,
  keptReboots,
} from '../../../src/maintenance/state/tried-kernels.ts';

function reboot(node: string, kernel: string, kernelInstalled?: string): PastReboot {
  const times = { startTime: '2027-01-01T00:00:00Z', endTime: '2027-01-01T00:10:00Z' };
  return {
    node,
    maintenance: 'kernel',
    outcome: 'Succeeded',
    ...times,
    kernel,
    ...(kernelInstalled && { kernelInstalled }),
  };
}

describe('a node that runs the kernel 1 and has the kernel 2 installed', () => {
  const cases: readonly (readonly [string, readonly PastReboot[], boolean])[] = [
    ['it has booted the old kernel again', [reboot('pve1', '1', '2')], true],
    ['a user has gone back after a reboot into the new kernel', [reboot('pve1', '2', '2')], true],
    ['a later reboot has no record of its kernels', [reboot('pve1', '1'), reboot('pve1', '1', '2')], true],
    ['it has never been rebooted', [], false],
    ['only another node has been rebooted', [reboot('pve2', '1', '2')], false],
    ['its last reboot was for another kernel', [reboot('pve1', '1', '1.5')], false],
  ];
  for (const [situation, reboots, hasTried] of cases)
    it(`has ${hasTried ? '' : 'not '}tried the new kernel if ${situation}`, () => {
      expect(hasTriedKernel(reboots, 'pve1', { running: '1', newest: '2' })).to.equal(hasTried);
    });

  it('has no untried kernel once it runs the new one, even without a recorded reboot', () => {
    expect(hasUntriedKernel({ running: '2', newest: '2' }, undefined)).to.equal(false);
  });

  it('is not reported any more once it runs the new kernel', () => {
    expect(hasTriedKernel([reboot('pve1', '1', '2')], 'pve1', { running: '2', newest: '2' })).to.equal(false);
  });
});

describe('a full history of reboots', () => {
  const newerReboots = [reboot('pve2', '2', '2'), reboot('pve3', '2', '2')];

  it('keeps the last reboot of a node that booted an old kernel, in its place by age', () => {
    const pinnedReboot = reboot('pve1', '1', '2');
    const reboots = [...newerReboots, pinnedReboot, reboot('pve1', '1', '1.5')];
    expect(keptReboots(reboots, 2)).to.deep.equal([newerReboots[0], pinnedReboot]);
  });

  it('drops its oldest reboot if that node booted its newest kernel', () => {
    const laterReboots = [reboot('pve2', '2'), reboot('pve3', '2')];
    expect(keptReboots([...laterReboots, reboot('pve1', '2', '2')], 2)).to.deep.equal(laterReboots);
  });
});
