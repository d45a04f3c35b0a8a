import { usageError } from '../../lib/errors.ts';
import type { StoredMaintenance, StoredPolicy } from '../../resources/kinds.ts';
import { type PolicyRequest, policyCommand } from './shared/policy-command.ts';
import { setSuspendOnAll } from './shared/suspend-all.ts';
import { inFlightLines, rebootLines, suspensionReport } from './suspension.ts';

const OPTIONS = {
  all: { help: 'required, to prevent stopping everything by mistake' },
} as const;

/**
 * The maximum number of resume commands to print. If more objects were suspended, a single `resume --all`
 * command is printed instead.
 */
const MAX_COMMANDS = 10;

export const stop = policyCommand({
  name: 'stop',
  words: [],
  about: `Suspends every policy and every NodeMaintenance that you may change, in all namespaces or the one that --namespace names, and lists the
migrations and reboots that still run. The stop holds until you resume it, whatever Flux, Argo CD or Helm apply.
It waits ten seconds for the operator to confirm. If the API server does not respond, it retries for five minutes.
Exit code: 1 when something could not be suspended.`,
  options: OPTIONS,
  examples: ['stop --all'],
  spansNamespaces: () => true,
  async execute(request) {
    if (!request.values.all) {
      throw usageError('give --all to suspend everything, or use `kubectl cslb suspend POLICY`.');
    }
    const { policies, maintenances, changed, lines, exitCode, outcome } = await setSuspendOnAll(
      request,
      true,
    );
    return {
      lines: [
        ...lines,
        ...inFlightLines([...policies, ...maintenances].map(({ object }) => object)),
        ...maintenances.flatMap(({ object }) => rebootLines(object)).flatMap(request.wrap),
        ...resumeAdvice(changed, request),
      ],
      reports: policies.map(({ object, error }) => suspensionReport(object, { error })),
      maintenances: maintenances.map(({ object, error }) =>
        suspensionReport(object, { reboot: object.status?.reboot?.node ?? null, error }),
      ),
      exitCode,
      outcome,
    };
  },
});

function resumeAdvice(
  suspended: readonly (StoredPolicy | StoredMaintenance)[],
  { commandFor, clusterOptions }: PolicyRequest<typeof OPTIONS>,
): readonly string[] {
  if (suspended.length === 0) return [];
  const [namespace, ...others] = new Set(suspended.map(({ metadata }) => metadata.namespace));
  const scope = others.length === 0 ? ` --namespace ${namespace}` : '';
  const commands =
    suspended.length > MAX_COMMANDS
      ? [`kubectl cslb resume --all${scope}${clusterOptions}`]
      : suspended.map((object) => commandFor('resume', object));
  return ['Resume each of them later:', ...commands.map((command) => `  ${command}`)];
}
