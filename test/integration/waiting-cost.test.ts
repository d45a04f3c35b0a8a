// @extended: It lets hours pass.
import { expect } from 'chai';
import { maintainedSites } from '../support/maintenance/maintained-site.ts';
import { vm } from '../support/maintenance/ordinary-clusters.ts';
import { MAINTENANCE_WAITS } from '../support/waiting/maintenance-waits.ts';
import { POLICY_WAITS } from '../support/waiting/policy-waits.ts';
import { MAX_REQUESTS_PER_HOUR, measureWait } from '../support/waiting/waiting-site.ts';

/** One state for each rule that makes waiting cheap. The other states are searches. */
const SAMPLE = [
  'a policy whose guests all have devices',
  'a policy that cannot read its guests',
  'a policy with an overdue migration',
  'a policy during a Bulk Shutdown',
  'a complete drain of a storage server',
  'a drain whose read fails',
  'a drained node whose guest lists fail',
  'a reboot of three full nodes',
  'a reboot without its privileges',
  'cslb balance with a slow migration',
  'cslb reboot while Ceph warns',
];

describe('a reboot that has waited 47 minutes for a backup', () => {
  const openSite = maintainedSites();

  it('starts within three minutes of its end', async () => {
    const site = await openSite([vm(100, 'pve1', 2), vm(308, 'pve3', 2), vm(309, 'pve3', 2)]);
    site.proxmox.control.backup(309, 47 * 60_000);
    site.maintain({ action: 'Reboot', nodes: ['pve3'], onlyIf: 'Always' });
    await site.pass(50);
    expect(site.migrations).to.not.deep.equal([]);
  });
});

describe('the second hour of a wait', function () {
  this.timeout(180_000);

  for (const [title, state] of Object.entries({ ...POLICY_WAITS, ...MAINTENANCE_WAITS })) {
    if (state.work) continue;
    const tag = SAMPLE.includes(title) ? '' : ' @search';
    it(`costs three nodes at most ${MAX_REQUESTS_PER_HOUR} requests for ${title}${tag}`, async () => {
      const { requests, shown } = await measureWait(state);
      expect(shown).to.include(state.shows);
      expect(requests.length).to.be.at.most(MAX_REQUESTS_PER_HOUR);
    });
  }
});
