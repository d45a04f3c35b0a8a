import { readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import type { AclDocument, UserDocument } from '../../../simulator/scenario/document.ts';

/**
 * The privileges that the commands in docs/guides/proxmox.md and docs/guides/maintenance.md grant to a user
 * and its token.
 */
export interface DocumentedAccess {
  readonly user: string;
  readonly token: string;
  readonly userAcl: readonly AclDocument[];
  readonly tokenAcl: readonly AclDocument[];
}

const SECTIONS = ['proxmox', 'maintenance'].flatMap((page) =>
  readFileSync(new URL(`../../../docs/guides/${page}.md`, import.meta.url), 'utf8').split(/^(?=##+ )/m),
);

/** A row of the privileges table, such as `VM.Migrate on /vms` with its purpose. */
export interface DocumentedPrivilege {
  readonly name: string;
  readonly purpose: string;
}

export const DOCUMENTED_PRIVILEGES: readonly DocumentedPrivilege[] = sectionOf('What each privilege is for')
  .split('\n')
  .flatMap((line) => {
    const row = /^\| `([^`]+)` \| ([^|]+) \|/.exec(line);
    return row?.[1] && row[2] ? [{ name: row[1], purpose: row[2].trim() }] : [];
  });

/** @param headings The sections whose commands are applied, in order. */
export function documentedAccess(headings: readonly string[]): DocumentedAccess {
  const roles = new Map<string, readonly string[]>();
  const acls: { readonly users: string; readonly tokens: string; readonly acl: AclDocument }[] = [];
  for (const words of headings.flatMap((heading) => commandsOf(sectionOf(heading)))) {
    const [object, verb, name = ''] = words;
    const options = optionsOf(words);
    if (object === 'role' && verb === 'add') roles.set(name, options.privs?.split(' ') ?? []);
    if (object === 'acl' && verb === 'modify') {
      const privileges = roles.get(options.roles ?? '');
      if (!privileges)
        throw new Error(`The documentation gives the role ${options.roles}, which it never adds.`);
      const { users = '', tokens = '', propagate } = options;
      const acl = { path: name, privileges, ...(propagate === '0' ? { propagate: false } : {}) };
      acls.push({ users, tokens, acl });
    }
  }
  const [id = ''] = acls.map(({ tokens }) => tokens).filter((tokens) => tokens !== '');
  const [user = '', token = ''] = id.split('!');
  return {
    user,
    token,
    userAcl: acls.filter(({ users }) => users === user).map(({ acl }) => acl),
    tokenAcl: acls.filter(({ tokens }) => tokens === id).map(({ acl }) => acl),
  };
}

/** Converts the documented access to a simulator user. */
export function userWith(access: DocumentedAccess, secret: string): UserDocument {
  const { user, token, userAcl, tokenAcl } = access;
  return { name: user, acl: userAcl, tokens: [{ id: token, secret, acl: tokenAcl }] };
}

/** Removes a privilege from the user or from the token. */
export function withoutPrivilege(
  access: DocumentedAccess,
  privilege: string,
  whose: 'userAcl' | 'tokenAcl',
): DocumentedAccess {
  const acl = access[whose].map((entry) => ({
    ...entry,
    privileges: entry.privileges.filter((each) => each !== privilege),
  }));
  return { ...access, [whose]: acl };
}

function sectionOf(heading: string): string {
  const section = SECTIONS.find((each) => each.replace(/^#+ /, '').startsWith(`${heading}\n`));
  if (section === undefined) throw new Error(`The documentation has no section "${heading}".`);
  return section;
}

/** The words of each `pveum` command, as a shell splits them. */
function commandsOf(section: string): readonly (readonly string[])[] {
  return [...section.matchAll(/^```sh\n(.*?)^```$/gms)]
    .flatMap(([, block = '']) => block.split('\n'))
    .filter((line) => line.startsWith('pveum '))
    .map((line) =>
      (line.slice('pveum '.length).match(/"[^"]*"|'[^']*'|\S+/g) ?? []).map((word) =>
        word.replaceAll(/["']/g, ''),
      ),
    );
}

function optionsOf(words: readonly string[]): Readonly<Partial<Record<string, string>>> {
  const text = { type: 'string' } as const;
  const options = {
    privs: text,
    users: text,
    tokens: text,
    roles: text,
    comment: text,
    privsep: text,
    propagate: text,
  };
  return parseArgs({ args: [...words], options, allowPositionals: true }).values;
}
