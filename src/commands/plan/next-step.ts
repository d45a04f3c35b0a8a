import { SPEC_TERMS } from '../../balancing/model/setting-terms.ts';
import type { Environment } from '../../lib/environment.ts';
import { CONNECTION_OPTIONS } from '../connection/connection-options.ts';
import { commandWithFile, type SetUpOptions } from '../files/set-up.ts';
import { paragraphs, printable, wrapText } from '../terminal/table.ts';
import type { PlanPreview } from './plan-preview.ts';

/** With these options, `cslb balance` and the configuration file alone would make another plan. */
const DIVERGING_OPTIONS = ['snapshot', 'policy', ...Object.keys(CONNECTION_OPTIONS)];

/** Returns the paragraph that names the command after a set-up's plan. It is empty for any other plan. */
export function describeNextStep(
  { job, cluster }: PlanPreview,
  configFile: string | undefined,
  options: SetUpOptions & { readonly 'proxlb-tags'?: boolean | undefined },
  env: Environment,
): string {
  const { mode, suspend } = cluster.policy.spec;
  const canRun = job.migrations.length > 0 && cluster.inventory.quorate && !suspend;
  const diverges = Object.keys(options).some((name) => DIVERGING_OPTIONS.includes(name));
  // Whoever names a file knows the command, and may copy a printed policy from the end of an empty plan.
  const hasNextStep = canRun || options['config-file'] === undefined;
  if (configFile === undefined || diverges || !hasNextStep) return '';
  const flags = [
    ...(options.strategy === undefined ? [] : ['--strategy', options.strategy]),
    ...(options['proxlb-tags'] ? ['--proxlb-tags'] : []),
  ];
  const firstStep = mode === 'DryRun' ? `${(cluster.terms ?? SPEC_TERMS).enableMigrations}, and ` : '';
  const heading = canRun ? `To migrate guests, ${firstStep}run:` : 'To plan again after a change, run:';
  const command = commandWithFile(canRun ? 'balance' : 'plan', configFile, env, flags);
  return `\n${paragraphs([[...wrapText(heading), `  ${printable(command)}`]])}`;
}
