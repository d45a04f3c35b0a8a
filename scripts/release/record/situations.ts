import { STOPPED } from '../../../src/api/resource.ts';
import type { ScenarioScript } from '../../../test/support/scenarios/document.ts';

/** Makes a migration take minutes, so that it is still in flight when the state is recorded. */
const SLOW = { migrationBandwidth: '32Mi' };

/** Together, these guests overload the CPU of pve1, and use no more memory than the guest of another node. */
const BUSY_VMIDS = [101, 102, 103];
const BUSY_GUEST = { cpus: 8, memory: '3Gi', demand: { cpu: 6, memory: '2300Mi' } };

/** With these further guests on pve1, Cslb needs more than one round. */
const SEVERAL_ROUNDS = { guests: { 104: {}, 105: {} } };

/** The annotation that `kubectl cslb stop` sets. */
const STOP = { [STOPPED]: '2026-01-05T12:00:00Z' };

/** The stored states from which users may upgrade. */
export const SITUATIONS: Readonly<Record<string, ScenarioScript>> = {
  migrating: {
    title: 'One migration has ended, another one runs',
    proxmox: { ...SLOW, hotNodes: 2, guests: { 201: { type: 'qemu' } } },
    policies: { lab: { migration: { concurrency: { total: 1 } } } },
    steps: [
      { wait: { within: '30m', resting: [101], migrations: { 201: 'Running' } } },
      { run: '30s' },
      { operator: 'stop' },
    ],
  },
  approved: {
    title: 'A plan was approved while no operator ran',
    policies: { lab: { mode: 'Approve' } },
    steps: [
      { wait: { within: '1m', conditions: { Ready: 'True AwaitingApproval' } } },
      { operator: 'stop' },
      { approve: 'lab' },
    ],
  },
  waiting: {
    title: 'A plan of several rounds awaits approval',
    proxmox: SEVERAL_ROUNDS,
    policies: { lab: { mode: 'Approve', tolerance: '5%' } },
    steps: [{ wait: { within: '1m', conditions: { Ready: 'True AwaitingApproval' } } }, { operator: 'stop' }],
  },
  forecast: {
    title: 'A dry run forecasts later rounds',
    proxmox: SEVERAL_ROUNDS,
    policies: { lab: { mode: 'DryRun', tolerance: '5%' } },
    steps: [{ wait: { within: '1m', conditions: { Ready: 'True DryRun' } } }, { operator: 'stop' }],
  },
  resting: {
    title: 'A guest rests that would migrate again',
    proxmox: { guests: { 201: { memory: '16Gi' } } },
    // The memory that pve2 commits to guest 201 would send guest 101 to another node.
    policies: { lab: { placement: { overcommit: { memory: 'Unlimited' } } } },
    steps: [
      { wait: { within: '3m', conditions: { Balanced: 'True Balanced' }, resting: [101] } },
      { pve: { demand: { vmid: 201, memory: '14Gi' } } },
      { pve: { demand: { vmid: 201, cpu: 3 } } },
      { wait: { within: '5m', conditions: { Ready: 'True CoolingDown' }, blocked: { CoolingDown: 1 } } },
      { operator: 'stop' },
    ],
  },
  kept: {
    title: 'A relief of CPU waits for the window, and its load has ended',
    proxmox: { guests: Object.fromEntries(BUSY_VMIDS.map((vmid) => [vmid, BUSY_GUEST])) },
    policies: { lab: { interval: '5m', windows: [{ schedule: '30 13 * * *', duration: '1h' }] } },
    steps: [
      { run: '65m' },
      ...BUSY_VMIDS.map((vmid) => ({ pve: { demand: { vmid, cpu: 0.2 } } })),
      { run: '20m' },
      { operator: 'stop' },
    ],
  },
  maintained: {
    title: 'One node has rebooted, the next one is being emptied',
    proxmox: {
      ...SLOW,
      nodes: { pve2: { newKernel: '6.17.9-1-pve' }, pve3: { newKernel: '6.17.9-1-pve' } },
    },
    credentials: { token: 'maintainer' },
    policies: { lab: { suspend: true } },
    maintenances: { kernel: {} },
    steps: [
      { wait: { within: '2h', maintenance: 'kernel', nodes: { pve2: 'Done', pve3: 'Draining' } } },
      { run: '1m' },
      { operator: 'stop' },
    ],
  },
  returning: {
    title: 'A node has rebooted, and its guests are not home yet',
    proxmox: { ...SLOW, nodes: { pve3: { newKernel: '6.17.9-1-pve' } } },
    credentials: { token: 'maintainer' },
    policies: { lab: { suspend: true } },
    maintenances: { kernel: { nodes: ['pve3'] } },
    steps: [
      { wait: { within: '2h', maintenance: 'kernel', nodes: { pve3: 'Returning' } } },
      { operator: 'stop' },
    ],
  },
  harmed: {
    title: 'A guest is paused after its migration, and the policy is stalled',
    proxmox: { events: [{ at: '0s', harm: { effect: 'pause', when: 'arrival', after: '20s', times: 1 } }] },
    steps: [{ wait: { within: '10m', conditions: { Stalled: 'True GuestHarmed' } } }, { operator: 'stop' }],
  },
  gated: {
    title: 'A node waits at the gate before its reboot, and its guest is still watched',
    proxmox: { nodes: { pve3: { newKernel: '6.17.9-1-pve' } } },
    credentials: { token: 'maintainer' },
    policies: { lab: { suspend: true } },
    maintenances: { kernel: { nodes: ['pve3'], gates: ['BeforeReboot'] } },
    steps: [
      { wait: { within: '30m', maintenance: 'kernel', conditions: { AtGate: 'True BeforeReboot' } } },
      { operator: 'stop' },
    ],
  },
  stopped: {
    title: 'A policy that Argo CD manages is stopped, and its PveCluster remembers that',
    policies: { lab: { mode: 'DryRun' } },
    steps: [
      { annotate: { lab: { 'argocd.argoproj.io/tracking-id': 'proxmox', ...STOP } } },
      { policy: { lab: { mode: 'Automatic' } } },
      { run: '2m' },
      { operator: 'stop' },
    ],
  },
};
