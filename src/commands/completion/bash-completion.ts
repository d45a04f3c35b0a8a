import {
  type CommandCompletionSpec,
  type CompletionSpec,
  completionFunctionName,
  valuePatterns,
  valueScript,
} from './completed-program.ts';

const VALUES = { files: 'files=1', words: (words: string) => `words='${words}'`, any: '' };

/**
 * Returns the completion script for bash. It works without the bash-completion package, and with macOS's bash
 * 3.2.
 */
export function bashCompletion({ name, commands, aliases }: CompletionSpec): string {
  const complete = completionFunctionName(name);
  return `# Completion of ${name} for bash, written by \`${name} completion bash\`.

${complete}() {
  local word=\${COMP_WORDS[COMP_CWORD]} previous=\${COMP_WORDS[COMP_CWORD-1]} command=\${COMP_WORDS[1]}
  local words='' files='' line
  # Bash splits --output=json into three words.
  if [[ $word == '=' ]]; then
    word=''
  elif [[ $previous == '=' ]]; then
    previous=\${COMP_WORDS[COMP_CWORD-2]}
  fi
  if [[ $COMP_CWORD -eq 1 ]]; then
    words='${[...commands.map((command) => command.name), '--help', '--version'].join(' ')}'
  else
    case "$command $previous" in
${commands.flatMap(optionCases).join('\n')}
      *)
        case "$command" in
${commands.map(commandCase).join('\n')}
        esac
        ;;
    esac
  fi
  COMPREPLY=()
  while IFS= read -r line; do
    COMPREPLY+=("$line")
  done < <(
    [[ -z $words ]] || compgen -W "$words" -- "$word"
    [[ -z $files ]] || compgen -f -- "$word"
  )
  # Bash 3.2 has no compopt.
  [[ -z $files ]] || compopt -o filenames 2>/dev/null
  return 0
}
complete -F ${complete} ${name}
${Object.entries(aliases)
  .map((alias) => aliasFunction(alias, name))
  .join('')}`;
}

/** Returns the `case` branches that complete the values of a command's options. */
function optionCases(command: CommandCompletionSpec): readonly string[] {
  return valuePatterns(command).map(
    ({ option, patterns }) => `      ${patterns.join(' | ')}) ${valueScript(option, VALUES)} ;;`,
  );
}

/** Returns the `case` branch that completes a command's option names and operands. */
function commandCase({ name, options, operand }: CommandCompletionSpec): string {
  const words = [...(operand?.choices ?? []), ...options.map((option) => `--${option.name}`)];
  const files = operand?.value === 'FILE' ? ` ${VALUES.files}` : '';
  return `          '${name}') ${VALUES.words(words.join(' '))}${files} ;;`;
}

function aliasFunction([alias, command]: readonly [string, string], program: string): string {
  const complete = completionFunctionName(alias);
  return `
${complete}() {
  COMP_WORDS=(${program} ${command} "\${COMP_WORDS[@]:1}")
  COMP_CWORD=$((COMP_CWORD + 1))
  ${completionFunctionName(program)}
}
complete -F ${complete} ${alias}
`;
}
