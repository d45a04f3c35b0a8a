// @extended: It is slow.
import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { APPROVE } from '../../../src/api/resource.ts';
import { conditionOf, history } from '../../support/policies/policy-assertions.ts';
import { createPolicyWorld } from '../../support/policies/policy-world.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;

/** Returns the row of a table in the reference that starts with this text. */
function rowOf(page: string, start: string): string | undefined {
  const text = readFileSync(new URL(`../../../docs/reference/${page}.md`, import.meta.url), 'utf8');
  return text.split('\n').find((line) => line.startsWith(`| ${start}`));
}

/** Returns a world in which the first migration of an approved plan runs. */
async function migratingWorld(exitStatus = 'OK') {
  const world = createPolicyWorld();
  world.proxmox.course(100, { exitStatus });
  world.apply('lab', { spec: { mode: 'Approve', interval: '1h', migration: { concurrency: { total: 1 } } } });
  await world.run(1_000);
  world.apply('lab', { annotations: { [APPROVE]: world.policy().status?.plan?.id ?? '' } });
  await world.run(1_000);
  return world;
}

describe('the reference and the operator agree that', () => {
  it("a migration's endTime is when the operator saw the end", async () => {
    const world = await migratingWorld();
    world.restart();
    await world.clock.advance(2 * HOUR_MS);
    await world.run(MINUTE_MS);
    const { startTime = '', endTime = '' } = history(world)[0] ?? {};
    expect(Date.parse(endTime) - Date.parse(startTime)).to.be.at.least(2 * HOUR_MS);
    expect(rowOf('api', '`endTime`')).to.include('When the operator saw');
  });

  it('a failed evaluation leaves no activity and no nextEvaluationTime', async () => {
    const world = createPolicyWorld();
    world.apply('lab', { spec: { mode: 'DryRun', interval: '1m' } });
    await world.run(1_000);
    world.proxmox.quorate = false;
    await world.run(2 * MINUTE_MS);
    for (const field of ['activity', 'nextEvaluationTime']) {
      expect(world.policy().status).not.to.have.property(field);
      expect(rowOf('balancepolicy', `\`status.${field}\``)).to.include('Absent');
    }
  });

  it('a failed guest stays in cooldowns after its cooldown has ended', async () => {
    const world = await migratingWorld('migration aborted');
    await world.run(3 * HOUR_MS);
    const entry = world.policy().status?.cooldowns?.find(({ vmid }) => vmid === 100);
    expect(Date.parse(entry?.until ?? '')).to.be.below(world.clock.now() - HOUR_MS);
    expect(rowOf('balancepolicy', '`status.cooldowns`')).to.include('for a day after `until`');
  });

  it('a lasting outage of Proxmox drops the rest of an approved plan', async () => {
    const world = await migratingWorld();
    const { uid, generation } = world.readyCluster();
    world.setCluster({ kind: 'NotReady', uid, generation, reason: 'Unreachable', message: 'It is away.' });
    await world.run(4 * MINUTE_MS);
    expect(world.events.map(({ reason }) => reason)).to.not.include('MigrationsDropped');
    await world.run(2 * MINUTE_MS);
    world.setCluster('Ready');
    await world.run(10 * MINUTE_MS);
    expect(world.proxmox.requests).to.have.length(1);
    expect(world.events.map(({ reason }) => reason)).to.include('MigrationsDropped');
    expect(conditionOf(world, 'Ready')).to.equal('True AwaitingApproval');
    expect(rowOf('status', '`MigrationsDropped`')).to.include('lasting obstacle');
  });
});
