// Runs the commands for the tools of one `keelson mcp`. The user's flags choose the cluster. An agent's arguments are
// only ever the values of flags that a tool has named, or words after `--`, so that none of them can become a flag.
import { randomBytes } from "node:crypto";
import type { CallToolResult } from "@modelcontextprotocol/server";
import { AppError, messageOf } from "@keelson/base";
import { movedError } from "@keelson/control/user-kubeconfig";
import type { Command, CommandContext } from "../command.ts";
import type { ClusterName } from "../history/cluster-name.ts";
import { isShared } from "../recording/open.ts";
import { type Answer, answerOf, type Framing, type Printed } from "./answer.ts";
import { waitingCallsMax } from "./limits.ts";

/** Flags by name. One whose value is undefined is left out. */
export type Flags = Readonly<Record<string, string | number | boolean | undefined>>;

/** What the user has chosen when starting the server. */
export type Settings = {
  readonly env: CommandContext["env"];
  /** The flags that choose the cluster, always with a context. */
  readonly cluster: Flags;
  /** What those flags led to when the server started. */
  readonly clusterName: ClusterName;
  /** The flags that choose a recording of that cluster. */
  readonly recording: { readonly recording: string | undefined; readonly "recording-ca-file": string | undefined };
  readonly logs: "masked" | "unmasked" | "none";
  readonly allowsUndo: boolean;
};

/** One run of a command. */
export type Invocation = {
  readonly flags: Flags;
  /** Those that are undefined are left out. */
  readonly args: readonly (string | undefined)[];
  readonly hooks?: Pick<CommandContext, "reviewUndo">;
  /** A call that is cancelled while it waits for its turn does not start. */
  readonly signal: AbortSignal;
};

/** What a command printed. It has failed if it threw or did not exit with 0, and its output then ends with the reason. */
export type Outcome = Printed & { readonly hasFailed: boolean };

/** Runs one command at a time, which bounds the memory and the load on the cluster, and keeps two undos apart. */
export class Session {
  readonly settings: Settings;
  #last: Promise<unknown> = Promise.resolve();
  #waiting = 0;

  constructor(settings: Settings) {
    this.settings = settings;
  }

  /** Runs the command when its turn comes. It does not reject. */
  run(command: Command, invocation: Invocation): Promise<Outcome> {
    if (this.#waiting === waitingCallsMax) {
      const err = "too many calls are waiting: send this one again";
      return Promise.resolve({ out: "", err, cluster: this.settings.clusterName, hasFailed: true });
    }
    this.#waiting++;
    const outcome = this.#last.then(() => this.#runNow(command, invocation)).finally(() => this.#waiting--);
    this.#last = outcome;
    return outcome;
  }

  /** Resolves when the calls so far have ended. */
  async drain(): Promise<void> {
    await this.#last;
  }

  async #runNow(command: Command, { flags, args, hooks, signal }: Invocation): Promise<Outcome> {
    const options = Object.entries({ ...flags, ...this.#sourceOf(command), color: "never" }).flatMap(([name, value]) =>
      value === undefined ? [] : [`--${name}=${value}`],
    );
    let out = "";
    let err = "";
    let cluster = this.settings.clusterName;
    const context: CommandContext = {
      env: this.settings.env,
      out: (text) => void (out += text),
      err: (text) => void (err += text),
      problem: (text) => void (err += `${text}\n`),
      interactive: false,
      journal: false,
      reviewCluster: (found) => {
        // A recording has its own cluster, which `why` and `undo` compare with the kubeconfig's.
        if (found.recording === undefined && found.server !== cluster.server)
          throw movedError(cluster.server, found.server);
        cluster = found;
      },
      ...hooks,
    };
    try {
      signal.throwIfAborted();
      const code = await command.run([...options, "--", ...args.filter((word) => word !== undefined)], context);
      return { out, err, cluster, hasFailed: code !== 0 };
    } catch (error) {
      context.problem(error instanceof AppError ? error.message : `internal error: ${messageOf(error)}`);
      return { out, err, cluster, hasFailed: true };
    }
  }

  /** `plan` takes no recording. `log`, `diff` and `blame` take no cluster beside a recording's directory. */
  #sourceOf({ name }: Command): Flags {
    const { cluster, recording } = this.settings;
    if (recording.recording === undefined || name === "plan") return cluster;
    const usesCluster = name === "why" || name === "undo" || isShared(recording.recording);
    return usesCluster ? { ...cluster, ...recording } : recording;
  }
}

/** Returns the outcome as text within a frame of its own. */
export function framed(outcome: Printed, framing: Omit<Framing, "nonce">): Answer {
  return answerOf(outcome, { ...framing, nonce: randomBytes(6).toString("hex") });
}

/** Returns the result of a tool call. */
export function toolResult(text: string, isError: boolean): CallToolResult {
  return { content: [{ type: "text", text }], isError };
}
