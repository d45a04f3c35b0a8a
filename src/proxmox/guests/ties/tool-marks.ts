import type { GuestType } from '../../../balancing/model/cluster.ts';
import type { NodeTie, TieKind } from '../../../balancing/model/guest-examination.ts';
import type { GuestConfig } from '../../responses/guest-responses.ts';

/**
 * Finds the guests that another tool manages and expects on their node
 * (docs/development/decisions/other-actors.md#sources-of-the-guide-to-other-tools).
 */

/** The options of a guest that can hold a mark, each with its name in Proxmox's web UI. */
const MARKED_OPTIONS = { tags: 'tags', description: 'notes' } as const;

type MarkedOption = keyof typeof MARKED_OPTIONS;

interface Tool {
  readonly name: string;
  /** A mark's `text` must match its `pattern`, because a snapshot stores that text in place of the option. */
  readonly marks: Partial<Record<MarkedOption, { readonly text: string; readonly pattern: RegExp }>>;
  /** Whether the tool has a setting with which it follows a VM to another node. */
  readonly canFollowVms?: true;
}

/** What precedes a name in `no-terraform` or "not managed by Terraform". */
const DENIAL = String.raw`(?:\b(?:no|non|not|never|no longer|without)|n't)[ _-](?:(?:yet|managed|created|provisioned|deployed|by|with|in|via)[ _-]){0,3}`;

/** Users of Terraform write their own tags and notes, so the tool's name counts wherever it stands as a word. */
function terraform(name: string): Tool {
  const pattern = new RegExp(`(?<![a-z]|${DENIAL})${name}(?![a-z])`, 'i');
  return {
    name,
    marks: { tags: { text: name.toLowerCase(), pattern }, description: { text: name, pattern } },
    canFollowVms: true,
  };
}

/** The tools without a setting come first, because the setting for Terraform would not help their guests. */
const TOOLS: readonly Tool[] = [
  {
    name: 'Omni',
    marks: { tags: { text: 'machine-request.*', pattern: /(?:^|[;,\s])machine-request\.[^;,\s]/i } },
  },
  {
    name: 'kubemox',
    marks: { tags: { text: 'kubemox', pattern: /(?:^|[;,\s])kubemox(?:$|[;,\s])/i } },
  },
  {
    name: 'Karpenter',
    marks: { description: { text: 'Karpenter managed instance', pattern: /^Karpenter managed instance\b/m } },
  },
  terraform('Terraform'),
  terraform('OpenTofu'),
  terraform('Tofu'),
  terraform('Pulumi'),
];

/** Returns the first tool whose mark is in the option's value. */
function findMark(option: MarkedOption, value: unknown) {
  if (typeof value !== 'string') return undefined;
  const tool = TOOLS.find(({ marks }) => marks[option]?.pattern.test(value));
  return tool && { tool, option, text: tool.marks[option]?.text };
}

/** Reduces a guest's tags or notes to a tool's mark, which holds no text of the user. Undefined if there is none. */
export function reduceToMark(option: MarkedOption, value: string): string | undefined {
  return findMark(option, value)?.text;
}

/**
 * Whether a VM's option `agent` is written as by the provider bpg/proxmox, which spells out all three properties in this
 * order. Proxmox stores the text as it is sent, and its web UI always leaves out the key `enabled`.
 */
export function isProviderAgent(value: unknown): boolean {
  return /^enabled=[01],fstrim_cloned_disks=[01],type=(?:virtio|isa)$/.test(String(value));
}

const PROVIDER_AGENT =
  "its option agent is written as by Terraform's provider bpg/proxmox, which may have created it or its template";

/** Returns the tie of a guest that has a tool's mark. */
export function toolTies(type: GuestType, config: GuestConfig, nodes: readonly string[]): readonly NodeTie[] {
  const tie = (kind: TieKind, detail: string) => ({ kind, harm: 'Later', detail, nodes }) as const;
  const marks = [findMark('tags', config.tags), findMark('description', config.description)];
  const [mark] = TOOLS.flatMap((tool) => marks.find((each) => each?.tool === tool) ?? []);
  if (mark === undefined)
    return isProviderAgent(config.agent)
      ? [{ ...tie('OtherTool', PROVIDER_AGENT), isAmbiguousMark: true }]
      : [];
  const { tool, option, text } = mark;
  const evidence = `its ${MARKED_OPTIONS[option]} contain "${text}", and ${tool.name}`;
  if (type === 'lxc') return [tie('NodeBoundTool', `${evidence} may look for a container only on its node`)];
  return tool.canFollowVms
    ? [tie('OtherTool', `${evidence} expects it on its node`)]
    : [tie('NodeBoundTool', `${evidence} looks for it only on its node`)];
}
