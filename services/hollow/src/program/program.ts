// What a simulated program is: a generator that yields its effects, and the part of its container that it can see.
import { realContainersHint } from "@keelson/api";
import { utf8 } from "@keelson/base";

export type OutputStream = "stdout" | "stderr";

export type ProgramEffect =
  | { readonly kind: "sleep"; readonly ms: number }
  | { readonly kind: "output"; readonly stream: OutputStream; readonly bytes: Uint8Array }
  /** Waits for standard input. The program is resumed with the next bytes, or with undefined at their end. */
  | { readonly kind: "input" }
  /** Runs until it is stopped. */
  | { readonly kind: "forever" };

export type Effects<Result> = Generator<ProgramEffect, Result, Uint8Array | undefined>;

/** Returns the exit code. */
export type Program = Effects<number>;

/** What a program sees of its container. */
export type ProgramWorld = {
  /** By absolute path. The key of a directory ends with a slash. */
  readonly files: Map<string, Uint8Array>;
  readonly variables: Map<string, string>;
  /** What `hostname` prints. */
  readonly hostname: string;
  /** Set by `trap`: the program ignores SIGTERM. */
  ignoresTerm: boolean;
  /** The container must run to completion, so an unknown program exits with 0 after a short time. */
  readonly endsByItself: boolean;
  /** `$?` */
  lastCode: number;
  /**
   * What happens to a command that cannot be simulated. By default it pretends to work. With `report` it also says that it
   * did not run. With `fail`, for commands that a user types, it says so and fails.
   */
  readonly unsimulated?: "report" | "fail" | undefined;
  /** Whether a shell prints prompts. */
  readonly hasTerminal?: boolean;
};

/** Run time of an unknown program that must run to completion. */
const unknownProgramMs = 200;

/** A shell's exit code for a command that cannot be executed. */
const cannotExecuteCode = 126;

export function output(text: string, stream: OutputStream = "stdout"): ProgramEffect {
  return { kind: "output", stream, bytes: utf8(text) };
}

/** Stands in for something that cannot be simulated and takes no time. */
export function* skip(what: string, world: ProgramWorld): Program {
  if (world.unsimulated === undefined) return 0;
  yield output(`keelson: ${what} did not run, because this container is simulated; ${realContainersHint}\n`, "stderr");
  return world.unsimulated === "fail" ? cannotExecuteCode : 0;
}

/** Stands in for a program of the image, which is taken to be a server unless the container must end. */
export function* unknownProgram(what: string, world: ProgramWorld): Program {
  const code = yield* skip(what, world);
  if (code === 0) yield world.endsByItself ? { kind: "sleep", ms: unknownProgramMs } : { kind: "forever" };
  return code;
}
