// The type of a `keelson` sub-command, and its access to the environment and output streams.
import type { FlagSpec } from "@keelson/process";
import type { UndoPlan } from "@keelson/undo";
import type { ClusterName } from "./history/cluster-name.ts";

export type CommandContext = {
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly out: (text: string) => void;
  readonly err: (text: string) => void;
  /** True when stderr is a terminal: progress may redraw. */
  readonly interactive: boolean;
  readonly outputIsTerminal?: boolean;
  /** True when stderr is the systemd journal, where interactive advice is left out. */
  readonly journal: boolean;
  /** Writes one error line to stderr, with error priority in the journal. */
  readonly problem: (text: string) => void;
  /** If this is set, `undo` hands it the plan before it prints or applies it. It throws to stop the undo. */
  readonly reviewUndo?: (plan: UndoPlan) => void;
  /** If this is set, a command hands it the name of its cluster instead of printing it. It throws to stop the command. */
  readonly reviewCluster?: (cluster: ClusterName) => void;
};

export type Command = {
  /** Words after `keelson`, e.g. `store up`. */
  readonly name: string;
  readonly summary: string;
  readonly help: string;
  /** The flags that `help` lists; used for shell completion. */
  readonly flags: FlagSpec;
  /** The allowed values of the first argument, if they are a fixed set. */
  readonly words?: readonly string[];
  /** True when the arguments, including `--help`, are passed to another program. */
  readonly isTool?: (rest: readonly string[]) => boolean;
  /** Resolves with the exit code; an AppError becomes one line on stderr and exit code 1. */
  readonly run: (argv: readonly string[], context: CommandContext) => Promise<number>;
};
