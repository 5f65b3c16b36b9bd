// The completion script for zsh, with a description of each command and flag.
import { shellWord } from "@keelson/base";
import type { FlagEntry, Positions } from "./positions.ts";

export function zshCompletion({ groups, commands }: Positions): string {
  const arms = [
    ...[...groups].map(
      ([before, next]) =>
        `    "${before === "" ? "" : `${before} `}") next=(${next.map(({ word, about }) => entry(word, about)).join(" ")})
      _describe command next ;;`,
    ),
    ...commands.map(
      ({ name, words, flags }) => `    "${name} "*)
      case "$flag" in${values(flags)}
        *) if [[ $PREFIX == -* ]]; then
            next=(${flags.map((flag) => entry(flag.name, flag.about)).join(" ")})
            _describe -o flag next
          else ${words.length === 0 ? "_files" : `compadd ${words.join(" ")}`}; fi ;;
      esac ;;`,
    ),
  ];
  return `#compdef keelson
# Completes keelson in zsh. For this shell: source <(keelson completion zsh)
_keelson() {
  local flag="\${words[CURRENT - 1]}" line=""
  local -a next
  (( CURRENT > 2 )) && line="\${(j: :)words[2,CURRENT - 1]} "
  compset -P 1 '--*=' && flag="\${IPREFIX%=}"
  case "$line" in
${arms.join("\n")}
  esac
}
if [[ "\${funcstack[1]}" == _keelson ]]; then _keelson "$@"; else compdef _keelson keelson; fi
`;
}

function values(flags: readonly FlagEntry[]): string {
  return flags
    .filter(({ takesValue }) => takesValue)
    .map(
      ({ name, choices }) =>
        `\n        ${name}) ${choices.length === 0 ? "_files" : `compadd ${choices.join(" ")}`} ;;`,
    )
    .join("");
}

/** The first colon ends the word. */
function entry(word: string, about: string): string {
  return shellWord(`${word}:${about}`);
}
