import { type DrawnSite, largestCache, type MaintenanceWork } from '../draw/site.ts';

/** What a site's owner writes. Everything else keeps its default. */

export function policyFields(site: DrawnSite) {
  const { strategy, cache, hardware } = site;
  return {
    strategy,
    migration: migrationFields(site),
    windows: windowsOf(site),
    ...(cache?.isStated && { load: { zfsCache: largestCache(cache, hardware) } }),
  };
}

export function maintenanceFields(site: DrawnSite, { kind, nodes, returnsGuests }: MaintenanceWork) {
  return {
    action: kind,
    nodes,
    migration: migrationFields(site),
    windows: windowsOf(site),
    ...(kind === 'Reboot' && { guestsThatCannotMove: 'Shutdown' }),
    ...(site.ha?.shutsGuestsDown && { haGuestsThatCannotMove: 'Shutdown' }),
    ...(kind === 'Reboot' && !returnsGuests && { afterwards: 'Stay' }),
  };
}

export function maintenanceArguments(
  site: DrawnSite,
  { kind, nodes, returnsGuests }: MaintenanceWork,
): readonly string[] {
  return [
    kind.toLowerCase(),
    ...nodes,
    '--yes',
    ...(site.restartsContainers ? ['--restart-containers'] : []),
    ...(site.copiesDisks ? ['--copy-local-disks'] : []),
    ...(kind === 'Reboot' ? ['--shut-down-guests'] : []),
    ...(site.ha?.shutsGuestsDown ? ['--shut-down-ha-guests'] : []),
    ...(kind === 'Reboot' && !returnsGuests ? ['--no-return'] : []),
  ];
}

function migrationFields({ restartsContainers, copiesDisks }: DrawnSite) {
  return { containers: restartsContainers ? 'Restart' : 'Never', localDisks: copiesDisks };
}

function windowsOf({ windowHours, workTime }: DrawnSite) {
  if (windowHours === undefined) return [];
  const opening = new Date(workTime);
  return [
    {
      schedule: `${opening.getUTCMinutes()} ${opening.getUTCHours()} * * *`,
      duration: `${windowHours}h`,
      timeZone: 'UTC',
    },
  ];
}
