import { shellQuote } from '../../lib/text/shell-quote.ts';
import { CONNECTION_OPTIONS } from '../connection/connection-options.ts';
import { SET_UP_OPTION, type SetUp } from '../files/set-up.ts';
import { type OptionValues, withoutSecrets } from '../option-table.ts';
import { type StateLocation, stateLocation } from './run-state.ts';

/** The options that select the policy and the state. Printed commands repeat them. */
export const PLACE_OPTIONS = {
  ...SET_UP_OPTION,
  policy: {
    value: 'FILE',
    help: 'YAML or JSON with the BalancePolicy whose exclusions, rules and migration settings apply; default: that of the configuration file',
  },
  state: {
    value: 'FILE',
    help: 'the state file, which `cslb balance` shares; default: a file for each cluster in ~/.local/state/cslb',
  },
  'shared-state': {
    value: 'DIR',
    help: "/etc/pve on a node: share the state and the lock with all nodes and the package's timer",
  },
} as const;

type PlaceValues = OptionValues<typeof PLACE_OPTIONS & typeof CONNECTION_OPTIONS>;

/**
 * Returns where the options, or else the set-up, keep the state.
 * @throws OperatorError `Usage` or `InvalidInput`
 */
export function stateLocationOf(values: PlaceValues, { variables, fileSettings }: SetUp): StateLocation {
  const configured = variables.sharedState ?? fileSettings?.['shared-state'];
  return stateLocation(
    values.state,
    values['shared-state'] ?? (values.state === undefined ? configured : undefined),
  );
}

/** Returns the arguments that select the cluster, the policy and the state, without secrets. */
export function placeArguments(values: PlaceValues): readonly string[] {
  const table = { ...PLACE_OPTIONS, ...CONNECTION_OPTIONS };
  const args = Object.entries(values)
    .filter(([name]) => Object.hasOwn(table, name))
    .flatMap(([name, given]) =>
      [given ?? []]
        .flat()
        .flatMap((value) => (typeof value === 'string' ? [`--${name}`, value] : [`--${name}`])),
    );
  return withoutSecrets(args, table);
}

/** Returns a command of `cslb` that reaches the same cluster, policy and state as `placeArgs`. */
export function cslbCommand(words: readonly string[], placeArgs: readonly string[] = []): string {
  return ['cslb', ...[...words, ...placeArgs].map(shellQuote)].join(' ');
}
