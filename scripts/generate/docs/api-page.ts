import { CONDITION_MEANINGS } from '../../../src/api/conditions.ts';
import { MAINTENANCE_REASONS, REASONS } from '../../../src/api/reasons.ts';
import {
  API_VERSION,
  BALANCE_POLICY,
  GUEST_REPORT,
  NODE_MAINTENANCE,
  PVE_CLUSTER,
} from '../../../src/api/resource.ts';
import type { GeneratedFile } from '../generated-file.ts';
import { readDefinition } from '../kind-definition.ts';
import { kindSection, reportSection } from './kind-section.ts';
import { ANNOTATIONS, SECRET_KEYS, SECRET_RULES, TAGS } from './other-names.ts';
import { code, table } from './table.ts';

const PATH = 'docs/reference/api.md';

const INTRODUCTION = `<!-- Generated from crds/ and src/api/ by \`npm run generate\`. Do not edit. -->

# The API: \`${API_VERSION}\`

Every field of our kinds, and every word that their status uses. [policy.md](../guides/policy.md) explains what a policy does,
[maintenance.md](../guides/maintenance.md) how nodes are rebooted, [connection.md](../guides/connection.md) how a cluster is connected.

A field \`list[]\` is an entry of \`list\`. A duration has numbers with units: \`ms\`, \`s\`, \`m\` or \`h\`. Times are RFC 3339, in UTC.
The API server refuses what is not allowed, and its message has the words in the column "Allowed".`;

export function generateDocs(root: URL): GeneratedFile {
  const text = [
    INTRODUCTION,
    ...[PVE_CLUSTER, BALANCE_POLICY, NODE_MAINTENANCE].map((resource) =>
      kindSection(readDefinition(root, resource), CONDITION_MEANINGS[resource.kind]),
    ),
    reportSection(readDefinition(root, GUEST_REPORT)),
    '## Reasons of conditions',
    table(['Reason', 'What it means'], wordRows({ ...REASONS, ...MAINTENANCE_REASONS })),
    '## Reasons why guests stay',
    '[status.md](status.md#why-guests-stay) explains the reasons in `status.plan.blocked` of a BalancePolicy and in GuestReports.',
    '## Annotations',
    table(['Annotation', 'What it does'], wordRows(ANNOTATIONS)),
    '## Tags of guests',
    table(['Tag in Proxmox VE', 'What it does'], wordRows(TAGS)),
    '## The Secret with the credentials',
    SECRET_RULES,
    table(['Key', 'What it holds'], wordRows(SECRET_KEYS)),
  ].join('\n\n');
  return { path: PATH, text: `${text}\n` };
}

function wordRows(words: Readonly<Record<string, string>>): readonly (readonly string[])[] {
  return Object.entries(words).map(([word, meaning]) => [code(word), meaning]);
}
