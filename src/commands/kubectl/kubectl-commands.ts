import { commandEntries } from '../command.ts';
import type { Program } from '../command-line.ts';

export const KUBECTL_CSLB: Program = {
  name: 'kubectl cslb',
  purpose: 'shows and controls how the operator balances Proxmox VE clusters',
};

/** The subcommands of `kubectl cslb`, in the order of its help. */
export const KUBECTL_COMMANDS = commandEntries({
  init: {
    summary: 'connects a Proxmox VE cluster, and shows the first plan',
    load: async () => (await import('../init/kubernetes/kubectl-init.ts')).kubectlInit,
  },
  status: {
    summary: 'shows problems, node loads and migrations',
    load: async () => (await import('./status.ts')).status,
  },
  ui: {
    summary: 'opens the web UI',
    load: async () => (await import('./ui.ts')).ui,
  },
  why: {
    summary: 'explains why a guest is migrated, or why it stays',
    load: async () => (await import('./why.ts')).why,
  },
  plan: {
    summary: 'shows the current plan, and which guests may not migrate',
    load: async () => (await import('./plan.ts')).currentPlan,
  },
  check: {
    summary: 'reports whether the cluster survives a node loss',
    load: async () => (await import('./check.ts')).check,
  },
  history: {
    summary: 'lists finished migrations',
    load: async () => (await import('./history.ts')).history,
  },
  approve: {
    summary: 'approves the pending plan',
    load: async () => (await import('./approve.ts')).approve,
  },
  run: {
    summary: 'evaluates the cluster immediately',
    load: async () => (await import('./run.ts')).run,
  },
  drain: {
    summary: 'moves all guests off a node, and keeps it empty',
    load: async () => (await import('./maintenance.ts')).drain,
  },
  reboot: {
    summary: 'drains and reboots nodes, one at a time',
    load: async () => (await import('./maintenance.ts')).reboot,
  },
  suspend: {
    summary: 'suspends a policy or a maintenance',
    load: async () => (await import('./suspension.ts')).suspend,
  },
  resume: {
    summary: 'resumes a policy, a maintenance, or everything',
    load: async () => (await import('./suspension.ts')).resume,
  },
  stop: {
    summary: 'suspends all policies and maintenances, and lists what still runs',
    load: async () => (await import('./suspension.ts')).stop,
  },
  undo: {
    summary: 'prints the command that migrates a guest back',
    load: async () => (await import('./undo.ts')).undo,
  },
});
