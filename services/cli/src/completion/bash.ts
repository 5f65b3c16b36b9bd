// The completion script for bash. Where nothing matches, bash falls back to file names.
import type { FlagEntry, Positions } from "./positions.ts";

export function bashCompletion({ groups, commands }: Positions): string {
  const arms = [
    ...[...groups].map(
      ([before, next]) =>
        `    ${quote(before === "" ? "" : `${before} `)}) next="${next.map(({ word }) => word).join(" ")}" ;;`,
    ),
    ...commands.map(
      ({ name, words, flags }) => `    ${quote(`${name} `)}*)
      case "$flag" in${values(flags)}
        *) if [[ $word == -* ]]; then next="${flags.map((flag) => flag.name).join(" ")}"; else next="${words.join(" ")}"; fi ;;
      esac ;;`,
    ),
  ];
  return `# Completes keelson in bash. For this shell: source <(keelson completion bash)
_keelson() {
  local word="\${COMP_WORDS[COMP_CWORD]}" flag="\${COMP_WORDS[COMP_CWORD - 1]}" line="" next="" i
  # In --flag=value the equals sign is a word of its own.
  if [[ $word == "=" ]]; then word=""; elif [[ $flag == "=" ]]; then flag="\${COMP_WORDS[COMP_CWORD - 2]}"; fi
  for ((i = 1; i < COMP_CWORD; i++)); do line+="\${COMP_WORDS[i]} "; done
  case "$line" in
${arms.join("\n")}
  esac
  COMPREPLY=($(compgen -W "$next" -- "$word"))
}
complete -o default -F _keelson keelson
`;
}

function values(flags: readonly FlagEntry[]): string {
  const free = flags.filter(({ takesValue, choices }) => takesValue && choices.length === 0).map(({ name }) => name);
  const arms = flags
    .filter(({ choices }) => choices.length > 0)
    .map(({ name, choices }) => `\n        ${name}) next="${choices.join(" ")}" ;;`);
  return `${arms.join("")}${free.length === 0 ? "" : `\n        ${free.join("|")}) ;;`}`;
}

function quote(text: string): string {
  return `"${text}"`;
}
