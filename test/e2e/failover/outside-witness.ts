// A server outside the cluster to which pods write their identity, and the check that two holders never interleave.
import { type ChildProcess, spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { endProcess } from "../../harness/end-process.ts";

/** Consecutive writes of one holder, with their times on the wall clock. */
export type Tenure = { readonly holder: string; readonly firstMs: number; lastMs: number };

export class OutsideWitness {
  readonly #child: ChildProcess;
  readonly #tenures = new Map<string, Tenure[]>();

  /** `command` starts `failover witness`. */
  constructor([program = "", ...words]: readonly string[]) {
    const child = spawn(program, words, { stdio: ["pipe", "pipe", "inherit"] });
    this.#child = child;
    createInterface({ input: child.stdout }).on("line", (line) => {
      const [identity = "", holder = "", time] = line.split(" ");
      const last = this.current(identity);
      if (last?.holder === holder) last.lastMs = Number(time);
      else this.#listOf(identity).push({ holder, firstMs: Number(time), lastMs: Number(time) });
    });
  }

  tenures(identity: string): readonly Tenure[] {
    return this.#listOf(identity);
  }

  current(identity: string): Tenure | undefined {
    return this.#listOf(identity).at(-1);
  }

  /** The holders that wrote again after another had. */
  interleaved(identity: string): readonly string[] {
    return interleavedAmong(this.#listOf(identity).map(({ holder }) => holder));
  }

  stop(): Promise<void> {
    return endProcess(this.#child, "SIGTERM", 1_000);
  }

  #listOf(identity: string): Tenure[] {
    const list = this.#tenures.get(identity) ?? [];
    this.#tenures.set(identity, list);
    return list;
  }
}

/** Takes the holder of each write, in order, and returns those that wrote again after another had. */
export function interleavedAmong(writes: readonly string[]): readonly string[] {
  const tenures = writes.filter((holder, index) => holder !== writes[index - 1]);
  return [...new Set(tenures.filter((holder, index) => tenures.indexOf(holder) !== index))];
}
