// Records the live picture of `reboot` for the README. It needs no control plane, because time is virtual:
//
//   node scripts/bootstrap.mjs node scripts/pictures/reboot-recording.ts
import { writeFileSync } from 'node:fs';
import { maintenancePicture } from '../../src/commands/terminal/maintenance-picture.ts';
import { styleFor } from '../../src/commands/terminal/style.ts';
import { wrapText } from '../../src/commands/terminal/table.ts';
import { summarizeMaintenance } from '../../src/presentation/maintenance-progress.ts';
import { outdatedCluster } from '../../test/support/maintenance/host-world.ts';
import { container, ON_ZFS, vm } from '../../test/support/maintenance/ordinary-clusters.ts';
import { openRebootWorld } from '../../test/support/maintenance/reboot-world.ts';
import { recordingSvg } from './terminal-svg.ts';

const SIZE = { columns: 80, rows: 24 };
const LOCAL = { ...ON_ZFS, config: { onboot: 1 } };
const style = styleFor({ env: {}, isTerminal: true });

const guests = [
  vm(100, 'pve1', 8, { name: 'web' }),
  container(101, 'pve1', 1, { name: 'dns', ...LOCAL }),
  vm(102, 'pve2', 16, { name: 'db' }),
  vm(103, 'pve3', 4, { name: 'git' }),
  container(104, 'pve3', 2, { name: 'media', ...LOCAL }),
];
const world = await openRebootWorld(outdatedCluster(guests), { spec: { guestsThatCannotMove: 'Shutdown' } });
const frames: (readonly string[])[] = [];
let lastStep = '';
await world.pass(3 * 3_600_000, () => {
  const maintenance = world.maintenance();
  const { nodes = [], migrations = [], reboot } = maintenance.status ?? {};
  const step = JSON.stringify([
    nodes.map(({ state }) => state),
    migrations.map(({ vmid }) => vmid),
    reboot?.running,
  ]);
  if (step !== lastStep && nodes.length > 0)
    frames.push(maintenancePicture(maintenance, { ...SIZE, style, now: world.clock.now() }));
  lastStep = step;
  return world.isComplete();
});
const end = world.maintenance();
await world.close();

const summary = summarizeMaintenance(end, (end.status?.history ?? []).toReversed()).flatMap((each) =>
  wrapText(each),
);
const last = [...maintenancePicture(end, { ...SIZE, style, now: world.clock.now() }), '', ...summary];
const svg = recordingSvg('cslb reboot on three simulated nodes, in fast motion', [...frames, last]);
writeFileSync(new URL('../../docs/images/reboot.svg', import.meta.url), svg);
process.stdout.write(`Wrote docs/images/reboot.svg, with ${frames.length + 1} frames.\n`);
