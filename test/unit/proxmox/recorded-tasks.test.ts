import { expect } from 'chai';
import {
  readDepartureTime,
  readDownCause,
  readHandoverTime,
  readLastStartTime,
  readRestartCause,
} from '../../../src/proxmox/guests/down-cause.ts';
import { readInterruptedGuests, readShutdowns, wasShutDown } from '../../../src/proxmox/nodes/shutdowns.ts';
import { bind } from '../../../src/proxmox/responses/reader.ts';
import { parseUpid } from '../../../src/proxmox/responses/upid.ts';
import { fakeReader } from '../../support/proxmox-api/fake-reader.ts';

/** Task lists of real Proxmox VE nodes, newest first. A row is a UPID, and the seconds that its task took to end with OK. */
type TaskRows = readonly (readonly [upid: string, seconds?: number])[];

/** pve3 reboots. VM 106 hangs until it is killed, and container 200 gets no shutdown task. */
const REBOOT: TaskRows = [
  ['UPID:pve3:000000CF:0004CCFC:6B2C7DC4:startall::balancer@pve!operator:', 8],
  ['UPID:pve3:000000EB:0004CE96:6B2C7DC8:qmstart:106:balancer@pve!operator:', 4],
  ['UPID:pve3:000000D0:0004CD01:6B2C7DC4:qmstart:105:balancer@pve!operator:', 4],
  ['UPID:pve3:00000098:0004BF39:6B2C7DA1:startall::root@pam:', 6],
  ['UPID:pve3:000000AC:0004C0DD:6B2C7DA5:vzstart:200:root@pam:', 1],
  ['UPID:pve3:00000099:0004BF46:6B2C7DA1:qmstart:107:root@pam:', 4],
  ['UPID:pve3:00000219:00049A8F:6B2C7D43:stopall::root@pam:', 48],
  ['UPID:pve3:0000022F:0004AC3E:6B2C7D70:qmshutdown:107:root@pam:', 3],
  ['UPID:pve3:0000022D:0004AB0C:6B2C7D6D:qmshutdown:105:root@pam:', 3],
  ['UPID:pve3:0000021A:00049A9A:6B2C7D43:qmshutdown:106:root@pam:', 42],
];
const [SHUTDOWN, BOOT] = [0x6b2c7d43 * 1_000, 0x6b2c7d9c * 1_000];

/** pve1 has rebooted with container 201, which is now being migrated. */
const REBOOT_THEN_MIGRATION: TaskRows = [
  ['UPID:pve1:000004B4:0006B47C:6B2C82A4:vzmigrate:201:root@pam:'],
  ['UPID:pve1:0000008A:00061CC3:6B2C8120:startall::root@pam:', 2],
  ['UPID:pve1:0000008B:00061CC8:6B2C8120:vzstart:201:root@pam:', 1],
  ['UPID:pve1:000009E1:0005F903:6B2C80C4:vzshutdown:201:root@pam:', 27],
  ['UPID:pve1:000009E0:0005F8FF:6B2C80C4:stopall::root@pam:', 27],
];

/** A user reboots container 206. It crashes after a backup, and is started again. */
const CRASH: TaskRows = [
  ['UPID:pve2:00000AC7:00024744:6B300F78:vzstart:206:root@pam:', 9],
  ['UPID:pve2:00000A54:00023C8E:6B300F5D:vzdump:206:root@pam:', 2],
  ['UPID:pve2:000009E9:00023540:6B300F4A:vzreboot:206:root@pam:', 14],
  ['UPID:pve2:0000056F:0001AB03:6B300DE8:vzstart:206:root@pam:', 8],
];

/** Returns a reader that lists the tasks as they were at a time. */
function listing(rows: TaskRows, now = Number.POSITIVE_INFINITY) {
  const tasks = rows.flatMap(([upid, seconds = Number.POSITIVE_INFINITY]) => {
    const { node, type, id, user, startTime } = parseUpid(upid) ?? expect.fail(upid);
    const starttime = startTime / 1_000;
    const end =
      startTime + seconds * 1_000 < now
        ? { status: 'OK', endtime: starttime + seconds }
        : { status: 'RUNNING' };
    return startTime <= now ? [{ upid, node, type, id, user, starttime, ...end }] : [];
  });
  const node = tasks[0]?.node;
  const ofNode = ({ vmid }: { readonly vmid?: unknown }) =>
    tasks.filter(({ id }) => vmid === undefined || id === String(vmid));
  return bind(
    fakeReader({ [`/nodes/${node}/tasks`]: ofNode, '/cluster/tasks': tasks }),
    new AbortController().signal,
  );
}

const vm = (vmid: number) => ({ vmid, type: 'qemu', node: 'pve3' }) as const;

describe('the recorded tasks of a reboot', () => {
  for (const [seconds, cause] of [
    [10, { kind: 'Pending' }],
    [60, { kind: 'Intended', user: 'root@pam' }],
    [200, { kind: 'Unexplained' }],
  ] as const) {
    it(`explain a VM that is down after ${seconds} s as ${cause.kind}`, async () => {
      expect(await readDownCause(listing(REBOOT, SHUTDOWN + seconds * 1_000), vm(106), 0)).to.deep.equal(
        cause,
      );
    });
  }

  it('show a shutdown, which has no end while guests are being stopped', async () => {
    expect(await readShutdowns(listing(REBOOT, SHUTDOWN + 10_000), 'pve3', SHUTDOWN)).to.deep.equal([
      { startTime: SHUTDOWN, endTime: undefined },
    ]);
    expect(await readShutdowns(listing(REBOOT), 'pve3', SHUTDOWN)).to.deep.equal([
      { startTime: SHUTDOWN, endTime: SHUTDOWN + 48_000 },
    ]);
  });

  it('show no shutdown of another node, and none after the reboot', async () => {
    const reader = listing(REBOOT);
    const questions = [
      ['pve3', SHUTDOWN],
      ['pve1', SHUTDOWN],
      ['pve3', BOOT],
    ] as const;
    const answers = await Promise.all(questions.map(([node, since]) => wasShutDown(reader, node, since)));
    expect(answers).to.deep.equal([true, false, false]);
  });

  it('show which guests the shutdown has interrupted, even if they were not known to run', async () => {
    const reader = listing(REBOOT);
    const guests = [105, 106, 107, 108, 200].map(vm);
    const shutdowns = await readShutdowns(reader, 'pve3', 0);
    const boot = { guests, since: 0, shutdowns, bootTime: BOOT };
    expect(await readInterruptedGuests(reader, { ...boot, running: [] })).to.deep.equal([105, 106, 107]);
    expect(await readInterruptedGuests(reader, { ...boot, running: [200] })).to.deep.equal([
      105, 106, 107, 200,
    ]);
  });

  it('show no crash of a VM that was shut down, but one of a container that had no shutdown task', async () => {
    const period = { since: 0, upSince: SHUTDOWN - 60_000 };
    expect(await readRestartCause(listing(REBOOT), vm(105), period)).to.equal('User');
    expect(await readRestartCause(listing(REBOOT), vm(200), period)).to.equal('Crash');
  });
});

describe('the recorded tasks of a container that is being migrated', () => {
  it('show a departure without an end, no handover, and no start that still counts', async () => {
    const [reader, guest] = [
      listing(REBOOT_THEN_MIGRATION),
      { vmid: 201, type: 'lxc', node: 'pve1' } as const,
    ];
    expect(await readDepartureTime(reader, guest, 0)).to.equal(Number.POSITIVE_INFINITY);
    expect(await readHandoverTime(reader, guest, 0)).to.equal(undefined);
    expect(await readLastStartTime(reader, guest, 0)).to.equal(undefined);
  });
});

describe('the recorded tasks of a container that crashes after a reboot', () => {
  for (const [moment, now, cause] of [
    ['after its start', 0x6b300e00, 'None'],
    ['after its reboot', 0x6b300f70, 'User'],
    ['after its second start', 0x6b300f90, 'Crash'],
  ] as const) {
    it(`give the cause ${cause} ${moment}`, async () => {
      const guest = { vmid: 206, type: 'lxc', node: 'pve2' } as const;
      const period = { since: 0, upSince: 0x6b300df8 * 1_000 };
      expect(await readRestartCause(listing(CRASH, now * 1_000), guest, period)).to.equal(cause);
    });
  }
});
