import type { StoredMaintenance, StoredPolicy } from '../../controllers/resources.ts';
import { describeProgress } from '../../migrations/record/downtime.ts';
import { GUEST, MIGRATION, NAME } from '../terminal/guest-columns.ts';
import { type ItemColumn, tableOf } from '../terminal/table.ts';
import { policyCommand, reportOf, titleOf } from './policy-command.ts';

export const suspend = policyCommand({
  name: 'suspend',
  about: `Suspends a policy: no migration begins any more. Those under way go on to their end.`,
  examples: ['suspend', 'suspend lab --namespace proxmox'],
  async answer({ policies, commandFor }) {
    const policy = await policies.setSuspend(await policies.one(), true);
    return {
      lines: [
        `${titleOf(policy)} is suspended.`,
        ...gitAdvice([policy]),
        ...underWay([policy]),
        `Resume it with: ${commandFor('resume', policy)}`,
      ],
      reports: [suspensionReport(policy)],
    };
  },
});

export const resume = policyCommand({
  name: 'resume',
  about: `Resumes a suspended policy. The operator makes a new plan at once.`,
  examples: ['resume', 'resume lab --namespace proxmox'],
  async answer({ policies }) {
    const policy = await policies.setSuspend(await policies.one(), false);
    return {
      lines: [`${titleOf(policy)} is no longer suspended.`, ...gitAdvice([policy])],
      reports: [suspensionReport(policy)],
    };
  },
});

export function suspensionReport(object: StoredPolicy | StoredMaintenance, more: object = {}) {
  const { spec, status } = object;
  return reportOf(object, { suspend: spec.suspend, migrations: status?.migrations ?? [], ...more });
}

export function underWay(objects: readonly (StoredPolicy | StoredMaintenance)[]): readonly string[] {
  const entries = objects.flatMap(({ metadata: { namespace, name }, status }) =>
    (status?.migrations ?? []).map((entry) => ({ ...entry, owner: `${namespace}/${name}` })),
  );
  if (entries.length === 0) return ['No migration is under way.'];
  const columns: readonly ItemColumn<(typeof entries)[number]>[] = [
    { title: 'FOR', cell: ({ owner }) => owner },
    GUEST,
    NAME,
    MIGRATION,
    { title: 'STATE', cell: (entry) => `${entry.state} ${describeProgress(entry) ?? ''}` },
  ];
  return ['These migrations go on to their end:', ...tableOf(entries, columns)];
}

const GITOPS_MARK = /^(kustomize\.toolkit\.fluxcd\.io|helm\.toolkit\.fluxcd\.io|argocd\.argoproj\.io)\//;
const POLICIES_CHART = /^pve-cslb-policies-/;

/**
 * Returns advice on repeating the change in Git. Otherwise Flux and Argo CD revert it within minutes, and
 * Helm reverts it at the next upgrade.
 */
export function gitAdvice(objects: readonly (StoredPolicy | StoredMaintenance)[]): readonly string[] {
  const entries = objects.flatMap(({ metadata, spec }) => {
    const { name, namespace, labels = {}, annotations = {} } = metadata;
    const release = annotations['meta.helm.sh/release-name'];
    const isKept = Object.keys({ ...labels, ...annotations }).some((key) => GITOPS_MARK.test(key));
    if (release === undefined && !isKept) return [];
    const field = `spec: {suspend: ${spec.suspend}}`;
    return POLICIES_CHART.test(labels['helm.sh/chart'] ?? '')
      ? [`  ${namespace}/${name}: policies: {${name}: {${field}}} in the values of the release ${release}`]
      : [`  ${namespace}/${name}: ${field}`];
  });
  if (entries.length === 0) return [];
  return [
    'Write this into Git too. Otherwise Flux, Argo CD or the next release of Helm may undo it:',
    ...entries,
  ];
}
