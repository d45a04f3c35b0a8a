import type { ManifestCase } from './manifest-case.ts';

export const maintenance = (spec: string) =>
  `{apiVersion: pve-cslb.io/v1alpha1, kind: NodeMaintenance, metadata: {name: kernel}, spec: {clusterRef: {name: lab}, ${spec}}}`;

export const MAINTENANCES: readonly ManifestCase[] = [
  {
    title: 'a maintenance with every setting',
    manifest: maintenance(
      'nodes: [pve1, "pve-rack?-*"], action: Reboot, onlyIf: Always, guestsThatCannotMove: Shutdown, haGuestsThatCannotMove: Shutdown, guestsThatMayShutDown: [104, 105], maxContainerCopyTime: 3m, migration: {containers: Restart, localDisks: true, replicatedDisks: true, ignoreTies: [Snippet], concurrency: {perNode: 2}, bandwidthLimit: 100Mi, timeout: 4h}, stoppedGuestsWithOnboot: Wait, afterwards: Return, nodesThatMayBeOff: [pve9, "spare-*"], nodesThatMayBeDegraded: [pve1], storagesThatMayBeOff: [tank], ignoredCephWarnings: [SLOW_OPS], windows: [{schedule: 0 1 * * 6, duration: 2h20m, timeZone: Europe/Berlin}], timeouts: {drain: 2h, reboot: 20m}, suspend: true',
    ),
  },
  {
    title: 'a maintenance that reboots in each window, and what has been up for too long',
    manifest: maintenance(
      'nodes: ["*"], action: Reboot, onlyIf: EachWindow, maxUptime: 60d, windows: [{schedule: 0 1 * * 6, duration: 3h}]',
    ),
  },
  {
    title: 'a maintenance that reboots in each window and has none',
    manifest: maintenance('nodes: ["*"], action: Reboot, onlyIf: EachWindow'),
    refusedWith:
      "spec must have windows with `onlyIf: EachWindow`, such as windows: [{schedule: '0 1 1 * *', duration: 5h}]",
  },
  {
    title: 'a maintenance with an uptime that is no number of days',
    manifest: maintenance('nodes: ["*"], action: Reboot, maxUptime: 1440h'),
    refusedWith: "spec.maxUptime must be a number of days such as '60d', at least 1d and at most 3650d",
  },
  {
    title: 'a maintenance with both gates',
    manifest: maintenance(
      'nodes: ["*"], action: Reboot, gates: [BeforeReboot, AfterReboot], timeouts: {gate: 45m}',
    ),
  },
  {
    title: 'a maintenance whose gates time out at once',
    manifest: maintenance('nodes: ["*"], action: Reboot, gates: [BeforeReboot], timeouts: {gate: 1s}'),
    refusedWith:
      "spec.timeouts.gate must be a duration in h, m or s, such as '2h' or '1h30m', at least 1m and at most 168h",
  },
  {
    title: 'a maintenance that keeps a node empty and has a gate',
    manifest: maintenance('nodes: [pve3], action: Drain, gates: [BeforeReboot]'),
    refusedWith:
      'spec must have the action Reboot to set `gates`, such as {action: Reboot, gates: [BeforeReboot]}',
  },
  {
    title: 'a maintenance that drains a node by its uptime',
    manifest: maintenance('nodes: [pve3], action: Drain, maxUptime: 60d'),
    refusedWith:
      'spec must have the action Reboot to set `maxUptime`, such as {action: Reboot, maxUptime: 60d}',
  },
  {
    title: 'a maintenance that keeps a node empty and brings guests back',
    manifest: maintenance('nodes: [pve3], action: Drain, afterwards: Return'),
    refusedWith:
      'spec must have the action Reboot to set `afterwards`, such as {action: Reboot, afterwards: Return}',
  },
  {
    title: 'a maintenance that keeps a node empty and waits for stopped guests',
    manifest: maintenance('nodes: [pve3], action: Drain, stoppedGuestsWithOnboot: Wait'),
    refusedWith:
      'spec must have the action Reboot to set `stoppedGuestsWithOnboot`, such as {action: Reboot, stoppedGuestsWithOnboot: Wait}',
  },
  {
    title: 'a maintenance that reboots nodes that booted before a date',
    manifest: maintenance(
      'nodes: ["*"], action: Reboot, onlyIf: BootedBefore, bootedBefore: "2026-12-01T00:00:00+01:00"',
    ),
  },
  ...['onlyIf: BootedBefore', 'onlyIf: Always, bootedBefore: "2026-12-01T00:00:00Z"'].map((half) => ({
    title: `a maintenance with only {${half}}`,
    manifest: maintenance(`nodes: ["*"], action: Reboot, ${half}`),
    refusedWith:
      "spec must have `bootedBefore` and `onlyIf: BootedBefore` together, such as {onlyIf: BootedBefore, bootedBefore: '2026-12-01T00:00:00Z'}",
  })),
  {
    title: 'a maintenance that returns the guests of a drain',
    manifest: maintenance('nodes: [pve3], action: Return'),
  },
  {
    title: 'a return for two nodes',
    manifest: maintenance('nodes: [pve3, pve4], action: Return'),
    refusedWith:
      'spec must name one node with the action Drain or Return, such as nodes: [pve3]; create one NodeMaintenance for each node',
  },
  {
    title: 'a return with gates',
    manifest: maintenance('nodes: [pve3], action: Return, gates: [BeforeReboot]'),
    refusedWith:
      'spec must have the action Reboot to set `gates`, such as {action: Reboot, gates: [BeforeReboot]}',
  },
  { title: 'a maintenance that drains a node', manifest: maintenance('nodes: [pve3], action: Drain') },
  {
    title: 'a maintenance that drains several nodes',
    manifest: maintenance('nodes: [pve3, pve4], action: Drain'),
    refusedWith:
      'spec must name one node with the action Drain or Return, such as nodes: [pve3]; create one NodeMaintenance for each node',
  },
  {
    title: 'a maintenance that drains a pattern',
    manifest: maintenance('nodes: ["pve*"], action: Drain'),
    refusedWith:
      'spec must name one node with the action Drain or Return, such as nodes: [pve3]; create one NodeMaintenance for each node',
  },
  {
    title: 'a maintenance that drains a node only sometimes',
    manifest: maintenance('nodes: [pve3], action: Drain, onlyIf: Always'),
    refusedWith: 'spec must have the action Reboot to set `onlyIf`, such as {action: Reboot, onlyIf: Always}',
  },
  {
    title: 'a maintenance that drains a node and shuts down guests',
    manifest: maintenance('nodes: [pve3], action: Drain, guestsThatCannotMove: Shutdown'),
    refusedWith:
      'spec must have the action Reboot to set `guestsThatCannotMove`, such as {action: Reboot, guestsThatCannotMove: Shutdown}',
  },
  {
    title: 'a maintenance that drains a node and shuts down HA guests',
    manifest: maintenance('nodes: [pve3], action: Drain, haGuestsThatCannotMove: Shutdown'),
    refusedWith:
      'spec must have the action Reboot to set `haGuestsThatCannotMove`, such as {action: Reboot, haGuestsThatCannotMove: Shutdown}',
  },
  {
    title: 'a maintenance that drains a node and names guests that may shut down',
    manifest: maintenance('nodes: [pve3], action: Drain, guestsThatMayShutDown: [104]'),
    refusedWith:
      'spec must have the action Reboot to set `guestsThatMayShutDown`, such as {action: Reboot, guestsThatMayShutDown: [104]}',
  },
  {
    title: "a maintenance whose limit for a container's copy is no duration",
    manifest: maintenance('nodes: [pve3], action: Reboot, maxContainerCopyTime: 20Gi'),
    refusedWith:
      "spec.maxContainerCopyTime must be a duration in h, m or s, such as '3m' or '1h30m', at least 1s and at most 168h",
  },
  {
    title: 'a maintenance whose migrations time out too soon',
    manifest: maintenance('nodes: [pve3], action: Drain, migration: {timeout: 10s}'),
    refusedWith:
      "spec.migration.timeout must be a duration in h, m or s, such as '2h' or '1h30m', at least 1m and at most 168h",
  },
  {
    title: 'a maintenance whose bandwidth limit has no unit',
    manifest: maintenance('nodes: [pve3], action: Drain, migration: {bandwidthLimit: "100"}'),
    refusedWith:
      "spec.migration.bandwidthLimit must be a size per second such as '100Mi' or '1Gi', at least 1Mi",
  },
  {
    title: 'a maintenance whose windows are shorter than a node takes',
    manifest: maintenance(
      'nodes: ["*"], action: Reboot, windows: [{schedule: 0 1 * * 6, duration: 5h}, {schedule: 0 1 * * 0, duration: 2h}]',
    ),
    refusedWith:
      "spec must have windows in which a node can be done, each at least as long as timeouts.drain and timeouts.reboot together, such as {schedule: '0 1 * * 6', duration: 5h}",
  },
  {
    title: 'a maintenance that gives a node no time',
    manifest: maintenance('nodes: ["*"], action: Reboot, timeouts: {drain: 5m}'),
    refusedWith:
      "spec.timeouts.drain must be a duration in h, m or s, such as '2h' or '1h30m', at least 10m and at most 168h",
  },
  {
    title: 'a maintenance that gives a reboot no time',
    manifest: maintenance('nodes: ["*"], action: Reboot, timeouts: {reboot: 2d}'),
    refusedWith:
      "spec.timeouts.reboot must be a duration in h, m or s, such as '20m' or '1h30m', at least 5m and at most 24h",
  },
];
