// `keelson completion bash|zsh|fish`: prints a completion script. The script lists every command and flag, so
// completing does not start Node.
import { AppError } from "@keelson/base";
import type { Command } from "../command.ts";
import { bashCompletion } from "../completion/bash.ts";
import { fishCompletion } from "../completion/fish.ts";
import { positionsOf } from "../completion/positions.ts";
import { zshCompletion } from "../completion/zsh.ts";

const shells = { bash: bashCompletion, zsh: zshCompletion, fish: fishCompletion } as const;

/** `all` is a function because the list includes this command. */
export function completionCommand(all: () => readonly Command[]): Command {
  return {
    name: "completion",
    summary: "print a shell completion script for bash, zsh or fish",
    help: `keelson completion bash|zsh|fish: print a completion script. To load it in the current shell:

  bash  source <(keelson completion bash)
  zsh   source <(keelson completion zsh)
  fish  keelson completion fish | source

To load it in every new shell, add that line to ~/.bashrc, ~/.zshrc (after compinit) or ~/.config/fish/config.fish.`,
    flags: {},
    words: Object.keys(shells),
    run: async ([shell = "", ...more], context) => {
      if (!Object.hasOwn(shells, shell) || more.length > 0)
        throw new AppError("cli.usage", `name one shell: ${Object.keys(shells).join(", ")}`);
      context.out(shells[shell as keyof typeof shells](positionsOf(all())));
      return 0;
    },
  };
}
