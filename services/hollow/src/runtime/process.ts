// A running simulated program, with its standard input and the clients that are attached to it. It is a container's
// main program, or one that `exec` started. Time is an argument.
import { emptyBytes } from "@keelson/base";
import { pendingInputBytesMax, programStepsPerInstantMax, slowClientRetryMs } from "../limits.ts";
import type { OutputStream, Program } from "../program/program.ts";

/** The client of an `exec` or `attach`, as a process sees it. */
export type ProcessClient = {
  readonly hasInput: boolean;
  write(stream: OutputStream, bytes: Uint8Array): void;
  /** While this is true, the process pauses, as it would on a full pipe. */
  isBackedUp(): boolean;
  exit(code: number): void;
};

/** A process, as its client sees it. */
export type ProcessConnection = {
  /** Undefined ends the input. */
  readonly input: (bytes: Uint8Array | undefined) => void;
  /** Ctrl-C. */
  readonly interrupt: () => void;
  readonly disconnect: () => void;
};

/** The exit code after SIGINT. */
const interruptedCode = 130;

export class SimulatedProcess {
  readonly clients = new Set<ProcessClient>();
  /** When `step` is due; infinite while the program waits for input or runs forever. */
  resumeMs: number;
  readonly #program: Program;
  readonly #onOutput: ((bytes: Uint8Array, nowMs: number) => void) | undefined;
  readonly #input: Uint8Array[] = [];
  #inputBytes = 0;
  #isInputOpen: boolean;
  #isReading = false;
  #killedWith: number | undefined;

  constructor(
    program: Program,
    options: {
      readonly nowMs: number;
      readonly hasInput: boolean;
      readonly onOutput?: (bytes: Uint8Array, nowMs: number) => void;
    },
  ) {
    this.#program = program;
    this.resumeMs = options.nowMs;
    this.#isInputOpen = options.hasInput;
    this.#onOutput = options.onOutput;
  }

  /** Queues input, or ends it. Input that the program does not read is dropped beyond a limit. */
  input(bytes: Uint8Array | undefined, nowMs: number): void {
    if (bytes === undefined) this.#isInputOpen = false;
    else if (this.#isInputOpen && this.#inputBytes + bytes.length <= pendingInputBytesMax) {
      this.#input.push(bytes.slice());
      this.#inputBytes += bytes.length;
    }
    if (this.#isReading) this.resumeMs = nowMs;
  }

  /** A program that waits for input discards its line and goes on. Any other ends. */
  interrupt(nowMs: number): void {
    if (this.#isReading) return this.input(emptyBytes, nowMs);
    this.#killedWith = interruptedCode;
    this.resumeMs = nowMs;
  }

  /** Runs the program up to `nowMs`. Returns its exit code if it has ended. */
  step(nowMs: number): number | undefined {
    if (this.#killedWith !== undefined) return this.#killedWith;
    for (let steps = 0; steps < programStepsPerInstantMax; steps++) {
      if (this.#isReading && this.#input.length === 0 && this.#isInputOpen)
        return this.#pause(Number.POSITIVE_INFINITY);
      if (this.clients.values().some((client) => client.isBackedUp())) return this.#pause(nowMs + slowClientRetryMs);
      const bytes = this.#isReading ? this.#input.shift() : undefined;
      this.#inputBytes -= bytes?.length ?? 0;
      const next = this.#program.next(bytes);
      if (next.done === true) return next.value;
      const effect = next.value;
      this.#isReading = effect.kind === "input";
      if (effect.kind === "forever") return this.#pause(Number.POSITIVE_INFINITY);
      if (effect.kind === "sleep") this.resumeMs += effect.ms;
      if (this.resumeMs > nowMs) return undefined;
      if (effect.kind !== "output" || effect.bytes.length === 0) continue;
      this.#onOutput?.(effect.bytes, nowMs);
      for (const client of this.clients) client.write(effect.stream, effect.bytes);
    }
    return this.#pause(nowMs + 1000);
  }

  /** Tells the clients that the process has ended. */
  end(code: number): void {
    for (const client of this.clients) client.exit(code);
    this.clients.clear();
  }

  #pause(untilMs: number): undefined {
    this.resumeMs = untilMs;
    return undefined;
  }
}
