import { fieldsOf, listOf } from '../../../lib/fields.ts';

/**
 * Reads the difference between a node's applied network configuration and the edited one, which is all that the
 * API reports (docs/development/proxmox-api.md §4.14).
 */

/** The options that decide whether a card works, by their names in /etc/network/interfaces and in the API. */
const FIELDS: ReadonlyMap<string, string> = new Map([
  ['bridge-ports', 'bridge_ports'],
  ['bridge-vids', 'bridge_vids'],
  ['bridge-vlan-aware', 'bridge_vlan_aware'],
  ['mtu', 'mtu'],
  ['ovs-mtu', 'mtu'],
  ['ovs-options', 'ovs_options'],
  ['ovs-ports', 'ovs_ports'],
]);

/** The deciding options that the API leaves unparsed, in the list `options`. */
const UNPARSED_OPTIONS: readonly string[] = ['bridge-pvid', 'bridge-vlan-protocol'];

/** One line of the difference. `sign` is `-` for an applied line, `+` for an edited one, and ` ` for both. */
interface DiffLine {
  readonly sign: string;
  /** The first word, with `-` for each `_`. */
  readonly keyword: string;
  readonly value: string;
}

/** The part of an interface's stanza that one side of the difference shows. */
interface Stanza {
  /** Undefined if the stanza begins above the lines that the difference shows. */
  readonly name: string | undefined;
  readonly lines: readonly DiffLine[];
}

/** An interface whose stanza exists both in the applied configuration and in the edited one. */
export interface InterfaceEdit {
  readonly name: string | undefined;
  /** For an edit without a name, the interfaces that are known not to be meant. */
  readonly otherNames: readonly string[];
  readonly applied: readonly DiffLine[];
  readonly edited: readonly DiffLine[];
}

export function parseDiffLine(line: string): DiffLine {
  const [keyword = '', ...words] = line.slice(1).trim().split(/\s+/);
  return { sign: line.charAt(0), keyword: keyword.replaceAll('_', '-'), value: words.join(' ') };
}

/** Returns the edits of existing interfaces that change a deciding option. */
export function parseEdits(changes: readonly string[]): readonly InterfaceEdit[] {
  const hunks: DiffLine[][] = [];
  for (const line of changes) {
    if (line.startsWith('@@')) hunks.push([]);
    else hunks.at(-1)?.push(parseDiffLine(line));
  }
  const sides = hunks.map((hunk) => ({ applied: stanzasOf(hunk, '-'), edited: stanzasOf(hunk, '+') }));
  const unnamed = sides.map(({ applied, edited }) => ({
    name: undefined,
    otherNames: edited.flatMap(({ name }) => name ?? []),
    applied: applied[0]?.lines ?? [],
    edited: edited[0]?.lines ?? [],
  }));
  const applied = linesByName(sides.flatMap((side) => side.applied));
  const named = [...linesByName(sides.flatMap((side) => side.edited))].flatMap(([name, edited]) => {
    const lines = applied.get(name);
    return lines ? [{ name, otherNames: [], applied: lines, edited }] : [];
  });
  return [...named, ...unnamed].filter((edit) => changedKeys(edit).length > 0);
}

function stanzasOf(hunk: readonly DiffLine[], side: '-' | '+'): readonly Stanza[] {
  const stanzas: { name: string | undefined; lines: DiffLine[] }[] = [{ name: undefined, lines: [] }];
  for (const line of hunk.filter(({ sign }) => sign === side || sign === ' ')) {
    if (line.keyword === 'iface') stanzas.push({ name: line.value.split(' ')[0], lines: [] });
    else stanzas.at(-1)?.lines.push(line);
  }
  return stanzas;
}

/** An interface has one stanza for each address family. */
function linesByName(stanzas: readonly Stanza[]): ReadonlyMap<string, readonly DiffLine[]> {
  const groups = [...Map.groupBy(stanzas, ({ name }) => name)];
  return new Map(
    groups.flatMap(([name, group]) =>
      name === undefined ? [] : [[name, group.flatMap(({ lines }) => lines)]],
    ),
  );
}

/** Returns the values of the deciding options, by the API's field or else by their keyword. */
function valuesOf(lines: readonly DiffLine[]): ReadonlyMap<string, string> {
  return new Map(
    lines.flatMap(({ keyword, value }) => {
      const key = UNPARSED_OPTIONS.includes(keyword) ? keyword : FIELDS.get(keyword);
      return key === undefined ? [] : [[key, key === 'bridge_vlan_aware' ? '1' : value] as const];
    }),
  );
}

function changedKeys(edit: InterfaceEdit): readonly string[] {
  const [applied, edited] = [valuesOf(edit.applied), valuesOf(edit.edited)];
  return [...new Set([...applied.keys(), ...edited.keys()])].filter(
    (key) => wordsOf(applied.get(key)) !== wordsOf(edited.get(key)),
  );
}

/** The API sorts a bridge's ports, and reports `none` as an empty list. */
function wordsOf(value: unknown): string | undefined {
  if (value === undefined) return undefined;
  const words = String(value).split(/[\s,;]+/);
  return words
    .filter((word) => word !== '' && word !== 'none')
    .sort()
    .join(' ');
}

/**
 * Returns the configurations that may be in effect for an interface, given the edited one that the API reports.
 * The list is empty if no edit concerns the interface. The difference shows only three lines around each change,
 * so it often omits the interface's name. Such an edit counts for every interface that it fits.
 */
export function appliedConfigs(
  name: string,
  config: unknown,
  edits: readonly InterfaceEdit[],
): readonly Readonly<Record<string, unknown>>[] {
  const fields = fieldsOf(config);
  return edits
    .filter((edit) => (edit.name === undefined ? mayConcern(edit, name, fields) : edit.name === name))
    .map((edit) => reverted(fields, edit));
}

/** The types of interfaces that have options with each prefix. */
const TYPE_BY_PREFIX = { bridge: /^bridge$/, bond: /^bond$/, ovs: /^OVS/ } as const;

/** Returns the prefix of an option that shows the type of its interface. */
export function typePrefixOf(keyword: string) {
  return Object.entries(TYPE_BY_PREFIX).find(([prefix]) => keyword.startsWith(`${prefix}-`));
}

function mayConcern(edit: InterfaceEdit, name: string, fields: Readonly<Record<string, unknown>>): boolean {
  if (edit.otherNames.includes(name)) return false;
  const isOfOtherType = ({ keyword }: DiffLine) =>
    typePrefixOf(keyword)?.[1].test(String(fields.type)) === false;
  if (edit.edited.some(isOfOtherType)) return false;
  const edited = valuesOf(edit.edited);
  // The API removes some of an OVS port's options from `ovs_options`, so that field cannot be compared.
  return [...edited.keys(), ...changedKeys(edit)]
    .filter((key) => key !== 'ovs_options' && !UNPARSED_OPTIONS.includes(key))
    .every((key) => wordsOf(fields[key]) === wordsOf(edited.get(key)));
}

function reverted(fields: Readonly<Record<string, unknown>>, edit: InterfaceEdit) {
  const [applied, changed] = [valuesOf(edit.applied), changedKeys(edit)];
  const unparsed = changed.filter((key) => UNPARSED_OPTIONS.includes(key));
  const options = [
    ...listOf(fields.options).filter((line) => !unparsed.includes(parseDiffLine(` ${line}`).keyword)),
    ...unparsed.flatMap((key) => (applied.has(key) ? `${key} ${applied.get(key)}` : [])),
  ];
  // The API moves an OVS port's tag into a field of its own, but the applied line still has it.
  const replaced = changed.includes('ovs_options') ? [...changed, 'ovs_tag'] : changed;
  return Object.fromEntries([
    ...Object.entries(fields).filter(([key]) => !replaced.includes(key)),
    ...[...applied].filter(([key]) => changed.includes(key)),
    ['options', options],
  ]);
}
