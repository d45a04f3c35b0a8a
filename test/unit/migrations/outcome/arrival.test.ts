import { expect } from 'chai';
import { readArrival } from '../../../../src/migrations/outcome/arrival.ts';
import type { DownCause } from '../../../../src/proxmox/guests/down-cause.ts';
import type { GuestReading } from '../../../../src/proxmox/guests/guest.ts';
import { createVirtualClock } from '../../../support/virtual-time/virtual-clock.ts';

type Present = GuestReading & { readonly kind: 'Present' };

const HA = { haManaged: true, haState: 'started' };
const UNEXPLAINED: DownCause = { kind: 'Unexplained' };
const FAILED: DownCause = { kind: 'StartFailed', errorText: "bridge 'vmbr9' does not exist" };
const STOPPED_BY_ANNA: DownCause = { kind: 'Intended', user: 'anna@pve' };

async function arrivalOf(type: 'qemu' | 'lxc', reading: Partial<Present>, cause: DownCause) {
  const guest: Present = {
    kind: 'Present',
    name: 'web',
    status: 'running',
    lock: undefined,
    template: false,
    haManaged: false,
    haState: undefined,
    memoryBytes: 0,
    proxmoxTime: 0,
    ...reading,
  };
  const proxmox: Parameters<typeof readArrival>[0]['proxmox'] = Object.create({
    readDownCause: async () => cause,
  });
  const { signal } = new AbortController();
  return await readArrival(
    { proxmox, signal, clock: createVirtualClock() },
    { vmid: 100, type, node: 'pve2' },
    guest,
    {
      since: 0,
      unclearSince: new Map(),
    },
  );
}

/** The wording of each result that is not a message. */
const RESULTS: Readonly<Record<string, string>> = { Up: 'counts as unharmed', Unclear: 'is not judged yet' };

describe('after its migration, a guest', () => {
  const cases: readonly (readonly [string, 'qemu' | 'lxc', Partial<Present>, DownCause, string])[] = [
    ['runs', 'qemu', {}, UNEXPLAINED, 'Up'],
    ['has suspended itself', 'qemu', { status: 'suspended' }, UNEXPLAINED, 'Up'],
    ['is still in the state inmigrate', 'qemu', { status: 'inmigrate' }, UNEXPLAINED, 'Unclear'],
    ['is hibernated', 'qemu', { status: 'stopped', lock: 'suspended' }, UNEXPLAINED, 'Up'],
    ['was stopped by a user', 'lxc', { status: 'stopped' }, STOPPED_BY_ANNA, 'Up'],
    ['was paused by a user', 'qemu', { status: 'paused' }, STOPPED_BY_ANNA, 'Up'],
    ['is being started', 'lxc', { status: 'stopped' }, { kind: 'Pending' }, 'Unclear'],
    [
      "is stopped at HA's request",
      'lxc',
      { status: 'stopped', haManaged: true, haState: 'stopped' },
      FAILED,
      'Up',
    ],
    ['is about to be started by HA', 'lxc', { status: 'stopped', ...HA }, UNEXPLAINED, 'Unclear'],
    ['failed to start under HA', 'lxc', { status: 'stopped', ...HA }, FAILED, 'was found stopped'],
    ['failed to start', 'lxc', { status: 'stopped' }, FAILED, 'was found stopped'],
    ['stopped right after its start', 'qemu', { status: 'stopped' }, UNEXPLAINED, 'was found stopped'],
    ['was not resumed', 'qemu', { status: 'paused' }, UNEXPLAINED, 'was found paused'],
    [
      'was not resumed although HA reports it as started',
      'qemu',
      { status: 'paused', ...HA },
      UNEXPLAINED,
      'was found paused',
    ],
    ['is stopped for a backup', 'qemu', { status: 'stopped', lock: 'backup' }, UNEXPLAINED, 'Up'],
    ['has an I/O error', 'qemu', { status: 'io-error' }, UNEXPLAINED, 'was paused by an I/O error'],
    ['has panicked', 'qemu', { status: 'guest-panicked' }, UNEXPLAINED, 'was halted by an error in QEMU'],
    [
      'is left paused and locked',
      'qemu',
      { status: 'paused', lock: 'migrate' },
      UNEXPLAINED,
      'was found paused and locked',
    ],
  ];
  for (const [what, type, reading, cause, expected] of cases) {
    it(`${RESULTS[expected] ?? `counts as down, with the message '${expected}',`} if it ${what}`, async () => {
      const arrival = await arrivalOf(type, reading, cause);
      if (arrival.kind === 'Down') expect(arrival.message).to.contain(`The guest ${expected} on pve2.`);
      else expect(arrival.kind).to.equal(expected);
    });
  }

  it('is reported with the error of its start task if it failed to start', async () => {
    const arrival = await arrivalOf('lxc', { status: 'stopped' }, FAILED);
    expect(arrival).to.have.property('message').that.contains("bridge 'vmbr9' does not exist");
  });
});
