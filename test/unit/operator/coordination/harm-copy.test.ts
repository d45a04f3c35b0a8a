import { expect } from 'chai';
import type { HarmedGuest } from '../../../../src/api/generated/pve-cluster.ts';
import { POLICY_LIMITS } from '../../../../src/api/generated/status-limits.ts';
import { ACCEPT_HARM } from '../../../../src/api/resource.ts';
import { formatHarmCopy, lostHarm, parseHarmCopy } from '../../../../src/operator/coordination/harm-copy.ts';
import { createPolicyWorld } from '../../../support/policies/policy-world.ts';

const TIME = '2026-01-01T12:00:00Z';
const GUEST: HarmedGuest = {
  ...{ vmid: 101, type: 'qemu', name: 'web', node: 'pve3', target: 'pve3' },
  ...{ startTime: TIME, since: TIME, state: 'Stopped', harmTime: TIME },
};
const COPY = { clusterUid: 'old', identity: 'lab', lists: { harmedGuests: [GUEST] } };

describe("the copy of a PveCluster's harmed guests", () => {
  it('keeps the oldest guests if not all fit into the status field', () => {
    const harmedGuests = Array.from({ length: 64 }, (_, at) => ({ ...GUEST, vmid: 100 + at }));
    const text = formatHarmCopy({ ...COPY, lists: { harmedGuests } }, POLICY_LIMITS.harmCopy);
    const kept = parseHarmCopy(text)?.lists.harmedGuests ?? [];
    expect(text).to.have.length.of.at.most(POLICY_LIMITS.harmCopy);
    expect(kept).to.have.length.above(20).and.deep.equal(harmedGuests.slice(0, kept.length));
  });

  for (const text of ['', '{', '[]', '{"clusterUid":"old","identity":"lab","harmedGuests":[{"vmid":101}]}']) {
    it(`is ignored if a user has changed its text to '${text}'`, () => {
      expect(parseHarmCopy(text)).to.equal(undefined);
    });
  }

  it('is written to the log before it is replaced, if it cannot be read', async () => {
    const world = createPolicyWorld(3, 1);
    world.apply('lab', { spec: { mode: 'DryRun' } });
    world.api.put({ ...world.policy(), ...{ status: { harmCopy: '{"damaged' } } });
    await world.run(60_000);
    expect(world.logger.lines.filter(({ fields }) => fields.harmCopy === '{"damaged')).to.have.lengthOf(1);
  });

  for (const [title, uid, identity, accepted, count] of [
    ['has a guest for a PveCluster that was created again', 'new', 'lab', '', 1],
    ['has no guest for the PveCluster that it was made from', 'old', 'lab', '', 0],
    ['has no guest for another physical cluster', 'new', 'other', '', 0],
    ["has no guest whose harm the new PveCluster's annotation accepts", 'new', 'lab', TIME, 0],
    ['has a guest that was harmed after the accepted time', 'new', 'lab', '2026-01-01T11:00:00Z', 1],
  ] as const) {
    it(title, () => {
      const annotations = { [ACCEPT_HARM]: accepted };
      const metadata = { namespace: 'lab', name: 'lab', uid, resourceVersion: '1', annotations };
      expect(lostHarm(COPY, { metadata }, { identity }).harmedGuests ?? []).to.have.lengthOf(count);
    });
  }
});
