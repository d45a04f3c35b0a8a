// @extended: It runs many variants on the simulator.

import { expect } from 'chai';
import { formatTime } from '../../../src/lib/timestamp.ts';
import type { StoredCluster } from '../../../src/resources/kinds.ts';
import { badBootSites } from '../../support/maintenance/bad-boot-site.ts';
import { container, vm } from '../../support/maintenance/ordinary-clusters.ts';

const DETAIL = "startup for container '101' failed";

/** The entries have the fields that 5739e6381 stores for a container that does not start on pve2. */
describe('a watch or a retreat that an earlier build has stored', () => {
  const open = badBootSites();
  const harm = (fields: object) => ({ state: 'Stopped', detail: DETAIL, ...fields });

  for (const [situation, place, fields] of [
    ['is watched on its target', 'DownOnTarget', { restart: 'Allowed' }],
    ['is due to go back', 'DownOnTarget', harm({ retreat: 'Due' })],
    ['waits for its source', 'DownOnTarget', harm({ retreat: 'Blocked' })],
    ['has arrived on its source', 'DownOnSource', harm({ retreat: 'Arrived' })],
    ['is being started', 'Running', harm({ retreat: 'Starting' })],
    ['runs on its source', 'Running', harm({ retreat: 'Ended', state: 'Restarted' })],
  ] as const)
    it(`ends with a running container and a policy that works, if the container ${situation}`, async () => {
      const localVms = [102, 103].map((vmid) =>
        vm(vmid, 'pve1', 24, { disks: [{ storage: 'zfs', size: '8Gi' }] }),
      );
      const busy = container(101, 'pve1', 8, { demand: { cpu: 0.1, memory: '7Gi' } });
      const site = await open([busy, ...localVms, vm(301, 'pve3', 8)]);
      site.control.failStarts('pve2');
      site.operate({ migration: { containers: 'Restart' } });
      await site.until(() => site.watched().length > 0);
      site.operators.at(-1)?.kill();
      const { migration, startTime, since } = site.watched()[0] ?? {};
      const guest = {
        vmid: 101,
        type: 'lxc',
        name: 'ct-101',
        source: 'pve1',
        target: 'pve2',
        migration,
        since,
      };
      const harmTime = formatTime(site.clock.now());
      if (place !== 'DownOnTarget') site.control.bulkMigrate('pve2', [101], 'pve1');
      await site.pass(1);
      const position =
        place === 'DownOnTarget'
          ? { node: 'pve2', startTime }
          : { node: 'pve1', startTime: formatTime(site.clock.now()) };
      if (place === 'Running') site.control.actAsUser(101, 'start');
      const entry = { ...guest, ...position, ...fields };
      const incidents = [{ node: 'pve2', vmid: 101, type: 'lxc', time: harmTime, failedStart: true }];
      const lists =
        'state' in fields
          ? { watchedGuests: [], harmedGuests: [{ ...entry, harmTime }], incidents }
          : { watchedGuests: [{ ...entry, balancing: true }] };
      for (const object of site.api.all<StoredCluster>('PveCluster'))
        site.api.put({ ...object, status: { ...object.status, ...lists } });

      site.restart();
      await site.pass(20);
      expect([site.nodeOf(101), site.down(), site.failedStarts(101)]).to.deep.equal(['pve1', [], 1]);
      expect(site.ready())
        .to.contain('pve2 receives no guests for up to a day')
        .and.not.contain('No migration or reboot starts');
    });
});
