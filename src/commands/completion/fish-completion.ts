import { type CommandCompletionSpec, type CompletionSpec, valueScript } from './completed-program.ts';

const VALUES = { files: '-F', words: (words: string) => `-f -a '${words}'`, any: '-f' };

export function fishCompletion({ name, commands, aliases }: CompletionSpec): string {
  const lines = [
    `# Completion of ${name} for fish, written by \`${name} completion fish\`.`,
    `complete -c ${name} -f`,
    ...commands.map(
      (command) =>
        `complete -c ${name} -n __fish_use_subcommand -a ${command.name} -d ${quoted(command.summary)}`,
    ),
    ...commands.flatMap((command) => argumentsOf(command, name)),
    ...Object.entries(aliases).map(([alias, command]) => `complete -c ${alias} -w '${name} ${command}'`),
  ];
  return `${lines.join('\n')}\n`;
}

function argumentsOf({ name, options, operand }: CommandCompletionSpec, program: string): readonly string[] {
  const prefix = `complete -c ${program} -n '__fish_seen_subcommand_from ${name}'`;
  const operands = valueScript(operand, VALUES);
  return [
    ...(operands === VALUES.any ? [] : [`${prefix} ${operands}`]),
    ...options.map((option) => {
      const short = option.short === undefined ? '' : ` -s ${option.short}`;
      const value = option.value === undefined ? '' : ` -r ${valueScript(option, VALUES)}`;
      return `${prefix} -l ${option.name}${short}${value} -d ${quoted(option.help)}`;
    }),
  ];
}

function quoted(text: string): string {
  return `'${text.replaceAll('\\', '\\\\').replaceAll("'", "\\'")}'`;
}
