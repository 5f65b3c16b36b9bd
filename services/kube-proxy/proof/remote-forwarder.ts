// Runs the userspace mode in a test namespace. It listens there, so it needs a process there (`main.ts`). Each call is
// sent as one JSON line and answered by one.
import { spawn, type ChildProcessWithoutNullStreams } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type { Forward } from "@keelson/netrules";
import type { Forwarder } from "../src/forwarder.ts";

type PlainForward = Omit<Forward, "sourceRanges"> & { readonly sourceRanges: readonly [string, readonly string[]][] };

export type Order =
  | { readonly do: "begin"; readonly cidrs?: readonly string[] | undefined }
  | { readonly do: "replace"; readonly service: string; readonly forwards: readonly PlainForward[] }
  | { readonly do: "write" | "check" };

export type Answer = { readonly isDone: boolean; readonly problem?: string };

export class RemoteForwarder implements Forwarder {
  readonly mode = "userspace";
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #waiting: ((answer: Answer) => void)[] = [];

  constructor(namespace: string) {
    this.#child = spawn("nsenter", [`--net=${namespace}`, process.execPath, join(import.meta.dirname, "main.ts")]);
    this.#child.stderr.pipe(process.stderr);
    createInterface({ input: this.#child.stdout }).on("line", (line) =>
      this.#waiting.shift()?.(JSON.parse(line) as Answer),
    );
  }

  begin(cidrs: readonly string[] | undefined): void {
    void this.#order({ do: "begin", cidrs });
  }

  replace(service: string, forwards: readonly Forward[]): void {
    const plain = forwards.map((forward) => ({ ...forward, sourceRanges: [...forward.sourceRanges] }));
    void this.#order({ do: "replace", service, forwards: plain });
  }

  async write(): Promise<void> {
    const { problem } = await this.#order({ do: "write" });
    if (problem !== undefined) throw new Error(problem);
  }

  async check(): Promise<boolean> {
    return (await this.#order({ do: "check" })).isDone;
  }

  stop(): void {
    this.#child.stdin.end();
  }

  #order(order: Order): Promise<Answer> {
    this.#child.stdin.write(`${JSON.stringify(order)}\n`);
    return new Promise((resolve) => this.#waiting.push(resolve));
  }
}
