import { type CommandEntry, commandEntries } from './command.ts';

/** The subcommands of `cslb`, in the order of `cslb --help`. */
export const COMMANDS: readonly CommandEntry[] = commandEntries({
  balance: {
    summary: 'balances a cluster once, without Kubernetes; also installed as pve-cslb',
    load: async () => (await import('./balance.ts')).balance,
  },
  check: {
    summary: 'checks whether all guests can restart if a node fails',
    load: async () => (await import('./check.ts')).check,
  },
  completion: {
    summary: 'prints a script that completes commands and options in bash, zsh or fish',
    load: async () => (await import('./completion.ts')).completion,
  },
  drain: {
    summary: 'moves all guests off a node and keeps it empty, without Kubernetes',
    load: async () => (await import('./maintenance/commands.ts')).drain,
  },
  history: {
    summary: 'lists finished migrations and reboots, and says whether they helped',
    load: async () => (await import('./views.ts')).history,
  },
  init: {
    summary: 'creates a Proxmox token and a configuration file, and shows the first plan',
    load: async () => (await import('./init.ts')).init,
  },
  operator: {
    summary: 'runs the controllers that keep clusters balanced from Kubernetes',
    load: async () => (await import('./operator.ts')).operator,
  },
  place: {
    summary: 'finds the best node for a new guest, on a live or a recorded cluster',
    load: async () => (await import('./place.ts')).place,
  },
  plan: {
    summary: 'explains which migrations a policy asks for, on a live or a recorded cluster',
    load: async () => (await import('./plan.ts')).plan,
  },
  reboot: {
    summary: 'drains and reboots nodes one at a time, without Kubernetes',
    load: async () => (await import('./maintenance/commands.ts')).reboot,
  },
  simulate: {
    summary: 'serves a simulated Proxmox cluster from a scenario',
    load: async () => (await import('./simulate.ts')).simulate,
  },
  snapshot: {
    summary: 'records a cluster for `cslb plan`',
    load: async () => (await import('./snapshot.ts')).snapshot,
  },
  status: {
    summary: 'shows problems, node loads and the result of the last run',
    load: async () => (await import('./views.ts')).status,
  },
  ui: {
    summary: 'shows a live or a recorded cluster, and what would be migrated, in a browser',
    load: async () => (await import('./ui.ts')).ui,
  },
  validate: {
    summary: 'checks manifests against the CRDs, offline',
    load: async () => (await import('./validate.ts')).validate,
  },
  why: {
    summary: 'explains why a guest would be migrated, or why it stays',
    load: async () => (await import('./views.ts')).why,
  },
});

/** The only command of `pve-cslb`. */
export const PVE_CSLB_COMMANDS: readonly CommandEntry[] = commandEntries({
  balance: { summary: 'balances a cluster once', load: async () => (await import('./balance.ts')).pveCslb },
});
