import { commandEntries } from '../command.ts';
import type { Program } from '../command-line.ts';

export const KUBECTL_CSLB: Program = {
  name: 'kubectl cslb',
  purpose: 'shows and steers how the operator balances Proxmox VE clusters',
};

/** The subcommands of `kubectl cslb`, in the order of its help. */
export const KUBECTL_COMMANDS = commandEntries({
  init: {
    summary: 'connects a Proxmox VE cluster, and shows the first plan',
    load: async () => (await import('../init/kubectl-init.ts')).kubectlInit,
  },
  status: {
    summary: 'shows what the policies do, the load of the nodes and the migrations',
    load: async () => (await import('./status.ts')).status,
  },
  ui: {
    summary: 'shows all of it in a browser, live, with buttons to steer it',
    load: async () => (await import('./ui.ts')).ui,
  },
  why: {
    summary: 'says why a guest is migrated, or why it stays',
    load: async () => (await import('./why.ts')).why,
  },
  plan: {
    summary: 'shows the present plan, and which guests may not migrate',
    load: async () => (await import('./present-plan.ts')).presentPlan,
  },
  check: {
    summary: 'says whether the guests run again if a node is lost',
    load: async () => (await import('./check.ts')).check,
  },
  history: {
    summary: 'lists the migrations that have ended',
    load: async () => (await import('./history.ts')).history,
  },
  approve: {
    summary: 'lets the plan run that waits for approval',
    load: async () => (await import('./approve.ts')).approve,
  },
  run: {
    summary: 'evaluates the cluster at once',
    load: async () => (await import('./run.ts')).run,
  },
  suspend: {
    summary: 'keeps a policy from beginning migrations',
    load: async () => (await import('./suspension.ts')).suspend,
  },
  resume: {
    summary: 'resumes a suspended policy',
    load: async () => (await import('./suspension.ts')).resume,
  },
  stop: {
    summary: 'suspends all policies and maintenances, and lists what still runs',
    load: async () => (await import('./stop.ts')).stop,
  },
  undo: {
    summary: 'says how to migrate a guest back',
    load: async () => (await import('./undo.ts')).undo,
  },
});
