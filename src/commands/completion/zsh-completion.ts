import {
  type CommandCompletionSpec,
  type CompletionSpec,
  completionFunctionName,
  valuePatterns,
  valueScript,
} from './completed-program.ts';

const VALUES = { files: '_files', words: (words: string) => `compadd -- ${words}`, any: ':' };

/** Returns the completion script for zsh. It can be sourced or placed in `$fpath`. */
export function zshCompletion({ name, commands, aliases }: CompletionSpec): string {
  const complete = completionFunctionName(name);
  const programs = [name, ...Object.keys(aliases)].join(' ');
  return `#compdef ${programs}
# Completion of ${name} for zsh, written by \`${name} completion zsh\`.

${complete}() {
  local -a line=("\${words[@]}") commands options
  local -i current=$CURRENT
  case "\${line[1]:t}" in
${Object.entries(aliases)
  .map(([alias, command]) => `    (${alias}) line=(${name} ${command} "\${(@)line[2,-1]}"); current+=1 ;;`)
  .join('\n')}
  esac
  if (( current == 2 )); then
    commands=(
${commands.map((command) => `      ${described(command.name, command.summary)}`).join('\n')}
    )
    _describe command commands
    return
  fi
  local command=\${line[2]} previous=\${line[current-1]}
  if [[ $PREFIX == --*=* ]]; then
    previous=\${PREFIX%%=*}
    compset -P 1 '*='
  fi
  case "$command $previous" in
${commands.flatMap(optionCases).join('\n')}
  esac
  case "$command" in
${commands.map(commandCase).join('\n')}
  esac
  _describe -o option options
}

compdef ${complete} ${programs}
# Zsh runs the file itself for the first completion.
if [[ "\${funcstack[1]}" == ${complete} ]]; then ${complete} "$@"; fi
`;
}

function optionCases(command: CommandCompletionSpec): readonly string[] {
  return valuePatterns(command).map(
    ({ option, patterns }) => `    (${patterns.join('|')}) ${valueScript(option, VALUES)}; return ;;`,
  );
}

function commandCase({ name, options, operand }: CommandCompletionSpec): string {
  const list = options.map((option) => `        ${described(`--${option.name}`, option.help)}`);
  return `    ('${name}')
      options=(
${list.join('\n')}
      )
      ${valueScript(operand, VALUES)}
      ;;`;
}

/** Formats an entry for `_describe`, such as `'--output:table or json'`. */
function described(word: string, text: string): string {
  return `'${word}:${text.replaceAll('\\', '\\\\').replaceAll("'", "'\\''")}'`;
}
