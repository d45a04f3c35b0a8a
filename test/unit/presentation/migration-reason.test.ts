import { expect } from 'chai';
import { splitReason } from '../../../src/presentation/migration-reason.ts';
import { createPolicyWorld } from '../../support/policies/policy-world.ts';

describe("a migration's reason", () => {
  for (const strategy of ['Cslb', 'Optimize'] as const) {
    it(`from ${strategy} becomes a short sentence, and never hides a warning`, async () => {
      const world = createPolicyWorld();
      world.apply('lab', { spec: { mode: 'DryRun', strategy } });
      const reason = () => world.policy().status?.plan?.migrations[0]?.reason ?? '';
      await world.run(3_600_000, () => reason() !== '');
      const { summary, details } = splitReason(reason());
      expect(summary).to.match(/^(Relieves|Evens) [^%:;]{5,45}\.$/);
      expect(details.join()).to.match(/\d\d/);

      const warning = 'Check db (100) after it moves to pve2: CPU pinning; its backup job.';
      expect(splitReason(`${warning} ${reason()}`)).to.deep.equal({
        summary: `${warning} ${summary}`,
        details,
      });
    });
  }

  it("keeps a node's name, and text of an unknown form, unchanged", () => {
    expect(splitReason('pve1 is being drained: memory pve1 9.0% to 2.0%').summary).to.equal(
      'pve1 is being drained.',
    );
    expect(splitReason('adopted: no record')).to.deep.equal({ summary: 'adopted: no record', details: [] });
  });
});
