import { expect } from 'chai';
import { evaluateMigration } from '../../../../src/migrations/outcome/evaluate-migration.ts';
import { readGuestFindings, readHaFindings } from '../../../../src/migrations/outcome/read-findings.ts';
import type { MigrationPurpose } from '../../../../src/migrations/record/migration-record.ts';
import { inFlight, proxmoxTime } from '../../../support/guards/earlier-work.ts';
import { changeGuest } from '../../../support/guards/small-cluster.ts';
import { createOwner, type Owner, planned } from '../../../support/migrations/migration-owner.ts';
import type { FakeGuest } from '../../../support/proxmox-cluster/fake-guest.ts';

const MOVE = { vmid: 101, source: 'pve1', target: 'pve2' };

function findingsOf(
  { context, proxmox }: Owner,
  vmid: number,
  traits: Partial<FakeGuest>,
  exitStatus = 'OK',
) {
  changeGuest(proxmox, vmid, traits);
  const entry = inFlight(proxmox, { ...MOVE, vmid });
  return readGuestFindings(context, entry, entry, { by: 'Task', exitStatus, errorText: undefined });
}

describe('the arrival of a guest after its task', () => {
  const STOPPED = { node: 'pve2', status: 'stopped' };
  const cases: readonly (readonly [
    string,
    MigrationPurpose,
    Partial<FakeGuest>,
    number,
    string | undefined,
  ])[] = [
    ['is stopped 30 s after the handover', 'Balancing', STOPPED, 30, 'Down'],
    ['is stopped later, so that it may have powered itself off', 'Balancing', STOPPED, 31, 'Up'],
    ['is stopped later, in a maintenance', 'Maintenance', STOPPED, 31, 'Down'],
    ['is paused later', 'Balancing', { node: 'pve2', status: 'paused' }, 31, 'Down'],
    ['is on neither node', 'Balancing', { node: 'pve3' }, 0, undefined],
  ];
  for (const [situation, purpose, traits, seconds, kind] of cases) {
    it(`is ${kind ?? 'not read'} if the guest ${situation}`, async () => {
      const owner = createOwner({ purpose });
      owner.proxmox.readHandoverTime = async () => owner.proxmox.now() - seconds * 1_000;
      expect((await findingsOf(owner, 101, traits)).arrival?.kind).to.equal(kind);
    });
  }
});

describe('the findings about a migration by HA', () => {
  it('include the arrival of a guest that was planned as stopped, because HA may have started it', async () => {
    const { context, clock, proxmox, request } = createOwner();
    const entry = (await request(planned('101 pve1 pve2', 0))) ?? expect.fail('There is no entry.');
    await clock.advance(21_000);
    const [guest] = await readHaFindings(context, entry, proxmox.now());
    expect(guest?.arrival).to.deep.equal({ kind: 'Up' });
  });

  for (const [situation, hasUpid, exitStatus] of [
    ['ignore a task from before a request without a task ID', false, undefined],
    ["include a task that follows the request's own, whatever the clocks say", true, 'migration aborted'],
  ] as const) {
    it(situation, async () => {
      const { context, clock, proxmox } = createOwner();
      const { upid } = proxmox.startForeign(102, 'pve2');
      proxmox.startForeign(101, 'pve2', { exitStatus: 'migration aborted' });
      await clock.advance(60_000);
      const entry = inFlight(proxmox, {
        ...MOVE,
        intentTime: proxmoxTime(proxmox, -30),
        ...(hasUpid && { upid }),
      });
      const [guest] = await readHaFindings(context, entry, proxmox.now());
      expect(guest?.request).to.include({ exitStatus });
    });
  }
});

describe('the verdict on the findings about a group', () => {
  it('is Failed if one guest has failed, although another is lost', async () => {
    const owner = createOwner();
    const lost = await findingsOf(owner, 101, { node: 'pve3' }, 'migration aborted');
    const failed = await findingsOf(owner, 102, {}, 'migration aborted');
    expect(evaluateMigration(MOVE, [lost, failed], 0)).to.include({ outcome: 'Failed' });
  });

  it('names a guest that is left locked on the target', async () => {
    const owner = createOwner();
    const arrived = { node: 'pve2', haManaged: true };
    const guests = [
      await findingsOf(owner, 101, arrived),
      await findingsOf(owner, 102, { ...arrived, lock: 'backup' }),
    ];
    expect(evaluateMigration(MOVE, guests, 0))
      .to.have.property('message')
      .that.includes('Guest 102');
  });
});
