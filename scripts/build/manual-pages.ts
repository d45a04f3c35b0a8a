import type { Command, CommandEntry, Help } from '../../src/commands/command.ts';
import { CSLB, type Program } from '../../src/commands/command-line.ts';
import { COMMANDS } from '../../src/commands/commands.ts';
import { exampleLines } from '../../src/commands/help.ts';
import { KUBECTL_COMMANDS, KUBECTL_CSLB } from '../../src/commands/kubectl/kubectl-commands.ts';
import { usageOf } from '../../src/commands/option-table.ts';
import { wrapText } from '../../src/commands/terminal/table.ts';

/** The lines of roff under each heading of a page. */
type Sections = Readonly<Record<string, readonly string[]>>;

/** The room for lines that roff does not wrap, inside the margins of a page of 80 columns. */
const VERBATIM_WIDTH = 71;

const PROGRAMS = [
  [CSLB, COMMANDS],
  [KUBECTL_CSLB, KUBECTL_COMMANDS],
] as const;

/** Returns a manual page for each program and each command, by name: `cslb`, `cslb-plan`, `kubectl-cslb-why`. */
export async function manualPages(version: string): Promise<ReadonlyMap<string, string>> {
  const pages = new Map<string, string>();
  const add = (name: string, summary: string, sections: Sections) =>
    pages.set(name, render(name, version, { NAME: [`${roff(name)} \\- ${roff(summary)}`], ...sections }));
  for (const [program, commands] of PROGRAMS) {
    add(pageName(program.name), program.purpose, programSections(program, commands));
    for (const { name, summary, load } of commands)
      add(pageName(program.name, name), summary, commandSections(program, await load()));
  }
  return pages;
}

function pageName(...words: readonly string[]): string {
  return words.join(' ').replaceAll(' ', '-');
}

function programSections({ name: program }: Program, commands: readonly CommandEntry[]): Sections {
  return {
    SYNOPSIS: [`${program} COMMAND [OPTIONS]`],
    COMMANDS: commands.flatMap(({ name, summary }) => item(`${pageName(program, name)}(1)`, summary)),
    'SEE ALSO': PROGRAMS.flatMap(([{ name }]) => (name === program ? [] : [reference(name)])),
  };
}

function commandSections(program: Program, { help: { usage, body, examples } }: Command): Sections {
  const firstGroup = body.findIndex((part) => typeof part !== 'string');
  const description = firstGroup < 0 ? body : body.slice(0, firstGroup);
  return {
    SYNOPSIS: verbatim(usage.flatMap((line) => wrapText(line, VERBATIM_WIDTH)).join('\n')),
    DESCRIPTION: description.flatMap(bodyLines),
    OPTIONS: body.slice(description.length).flatMap(bodyLines),
    EXAMPLES: verbatim(examples.flatMap((each) => exampleLines(each, VERBATIM_WIDTH)).join('\n')),
    'SEE ALSO': [reference(program.name)],
  };
}

function bodyLines(part: Help['body'][number]): readonly string[] {
  if (typeof part === 'string') return ['.PP', breakableAddresses(roff(part))];
  const items = Object.entries(part.options).flatMap(([name, each]) => item(usageOf(name, each), each.help));
  return part.title === 'Options' ? items : ['.PP', roff(`${part.title}:`), ...items];
}

function render(name: string, version: string, sections: Sections): string {
  const body = Object.entries(sections).flatMap(([heading, lines]) =>
    lines.length === 0 ? [] : [`.SH ${heading}`, ...lines],
  );
  // Hyphenation and justification would break flags and paths.
  return `${[`.TH ${roff(name.toUpperCase())} 1 "" "cslb ${version}"`, '.nh', '.ad l', ...body].join('\n')}\n`;
}

function item(term: string, text: string): readonly string[] {
  return ['.TP', `\\fB${roff(term)}\\fR`, roff(text)];
}

function reference(program: string): string {
  return `.BR ${roff(pageName(program))} (1)`;
}

function verbatim(text: string): readonly string[] {
  return ['.nf', roff(text), '.fi'];
}

/** Lets roff break a web address after a slash of its path, because it warns of a word that is wider than the page. */
function breakableAddresses(text: string): string {
  return text.replaceAll(/(?<=https:\/\/)\S+/g, (address) => address.replaceAll('/', '/\\:'));
}

/** Escapes text so that roff prints it unchanged, and commands can be pasted from the page. */
function roff(text: string): string {
  return text
    .replaceAll('\\', '\\e')
    .replaceAll('-', '\\-')
    .replaceAll("'", '\\(aq')
    .replaceAll('`', '\\(ga')
    .replaceAll('~', '\\(ti')
    .replace(
      /[^\n -~]/g,
      (letter) => `\\[u${letter.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0')}]`,
    )
    .replace(/^\./gm, '\\&.');
}
