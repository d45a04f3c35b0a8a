import { expect } from 'chai';
import type { Guest } from '../../../../src/balancing/model/cluster.ts';
import { indexCluster } from '../../../../src/balancing/rules/cluster-index.ts';
import { formatMigrations, withCommands } from '../../../../src/commands/place/capacity-migrations.ts';
import { plainStyle } from '../../../../src/commands/terminal/style.ts';
import {
  cluster,
  examined,
  guest,
  haService,
  settings,
  volume,
} from '../../../support/balancing/cluster-model.ts';

const INDEX = indexCluster(
  cluster({ storages: [{ name: 'local-lvm', shared: false, nodes: ['pve1', 'pve2'] }] }),
  settings({}),
);

function shown(traits: Partial<Guest>) {
  const moved = { guest: guest(101, 'pve1', traits), companions: [], source: 'pve1', target: 'pve2' };
  return withCommands({ node: 'pve1', cpuUsedShare: 0.1, memoryUsedShare: 0.9, migrations: [moved] }, INDEX);
}

describe('the migrations that make room for a new guest', () => {
  const local = examined({ volumes: [volume({ storage: 'local-lvm' })] });
  const commands: readonly (readonly [Partial<Guest>, string])[] = [
    [{}, 'qm migrate 101 pve2 --online'],
    [{ examination: local }, 'qm migrate 101 pve2 --online --with-local-disks'],
    [{ type: 'lxc' }, 'pct migrate 101 pve2 --restart'],
    [{ type: 'lxc', status: 'stopped' }, 'pct migrate 101 pve2'],
  ];
  for (const [traits, command] of commands) {
    it(`have the command ${command}`, () => {
      expect(shown(traits).migrations.map((each) => each.command)).to.deep.equal([command]);
    });
  }

  it('say that the command does not wait for Proxmox HA', () => {
    const notes = (traits: Partial<Guest>) => formatMigrations(shown(traits), plainStyle).join(' ');

    expect(notes({ ha: haService() })).to.include('Wait until the guest has arrived');
    expect(notes({})).not.to.include('Proxmox HA');
  });
});
