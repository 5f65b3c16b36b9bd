// One network namespace of a test, with only loopback until interfaces are added. Programs run in it, and an agent
// there listens and connects.
import { spawn, spawnSync, type ChildProcessWithoutNullStreams } from "node:child_process";
import { closeSync, openSync } from "node:fs";
import { createInterface } from "node:readline";
import { createNodePrograms } from "@keelson/adapters";
import type { Programs } from "@keelson/ports";
import koffi from "koffi";
import type { Order, Report } from "./agent.ts";

/** Why there can be no such places here; undefined: there can. */
export function obstacle(programs: readonly string[]): string | undefined {
  if (process.platform !== "linux" || process.getuid?.() !== 0) return "needs Linux and root";
  const missing = programs.filter((program) => spawnSync("sh", ["-c", `command -v ${program}`]).status !== 0);
  if (missing.length > 0) return `needs ${missing.join(", ")}`;
  const name = `keelson-try-${process.pid}`;
  if (spawnSync("ip", ["netns", "add", name]).status !== 0) return "needs permission to create network namespaces";
  spawnSync("ip", ["netns", "del", name]);
  return undefined;
}

type WithoutId<T> = T extends unknown ? Omit<T, "id"> : never;

export class Place {
  readonly namespace: string;
  readonly programs: Programs;
  readonly #waiting = new Map<number, (answer: string) => void>();
  #agent: ChildProcessWithoutNullStreams | undefined;
  #last = 0;

  constructor(name: string) {
    this.namespace = `keelson-${process.pid}-${name}`;
    ip("netns", "add", this.namespace);
    ip("-n", this.namespace, "link", "set", "lo", "up");
    const programs = createNodePrograms();
    const prefix = [`--net=${this.path}`, "--"];
    this.programs = {
      run: (command, args, options) => programs.run("nsenter", [...prefix, command, ...args], options),
    };
  }

  get path(): string {
    return `/var/run/netns/${this.namespace}`;
  }

  /** `ip` in this place, in words separated by spaces. */
  ip(command: string): void {
    ip("-n", this.namespace, ...command.split(" "));
  }

  /** Answers on this port, TCP and UDP, with `NAME saw ADDRESS`. */
  async listen(name: string, port: number): Promise<void> {
    await this.#order({ do: "listen", name, port });
  }

  /** The answer, or the code of an error; `silence` only after so long that a busy machine would have answered. */
  ask(host: string, port: number, protocol: "TCP" | "UDP" = "TCP"): Promise<string> {
    return this.#order({ do: "ask", protocol, host, port, timeoutMs: 5_000 });
  }

  /** The same where silence is what one expects. */
  tryToAsk(host: string, port: number, protocol: "TCP" | "UDP" = "TCP"): Promise<string> {
    return this.#order({ do: "ask", protocol, host, port, timeoutMs: 300 });
  }

  /** Accepts the connections of `open` on this port. */
  async hold(port: number): Promise<void> {
    await this.#order({ do: "hold", port });
  }

  /** Opens a connection that stays, and then does what `send` does. */
  open(name: string, host: string, port: number): Promise<string> {
    return this.#order({ do: "open", name, host, port });
  }

  /** Sends a connection's name on it. Resolves with the echo, or with `silence`. */
  send(name: string): Promise<string> {
    return this.#order({ do: "send", name });
  }

  /** The sorted names of the connections whose sockets in this place are still open. */
  async connections(): Promise<readonly string[]> {
    return JSON.parse(await this.#order({ do: "list" })) as string[];
  }

  /** Runs `step` with this thread in the namespace. The sockets that it opens stay there. */
  enter<T>(step: () => T): T {
    const setns = koffi.load(null).func("int setns(int, int)");
    const own = openSync("/proc/thread-self/ns/net", "r");
    const other = openSync(this.path, "r");
    try {
      if (setns(other, 0) !== 0) throw new Error(`cannot enter ${this.namespace}`);
      return step();
    } finally {
      setns(own, 0);
      closeSync(own);
      closeSync(other);
    }
  }

  remove(): void {
    this.#agent?.stdin.end();
    spawnSync("ip", ["netns", "del", this.namespace]);
  }

  #order(order: WithoutId<Order>): Promise<string> {
    const id = ++this.#last;
    this.#agent ??= this.#start();
    this.#agent.stdin.write(`${JSON.stringify({ ...order, id })}\n`);
    return new Promise((resolve) => this.#waiting.set(id, resolve));
  }

  #start(): ChildProcessWithoutNullStreams {
    const script = new URL("agent.ts", import.meta.url).pathname;
    const agent = spawn("nsenter", [`--net=${this.path}`, "--", process.execPath, script, "agent"]);
    agent.stderr.pipe(process.stderr);
    createInterface({ input: agent.stdout }).on("line", (line) => {
      const { id, answer } = JSON.parse(line) as Report;
      this.#waiting.get(id)?.(answer);
      this.#waiting.delete(id);
    });
    return agent;
  }
}

function ip(...words: readonly string[]): void {
  const { status, stderr } = spawnSync("ip", words, { encoding: "utf8" });
  if (status !== 0) throw new Error(`ip ${words.join(" ")}: ${stderr}`);
}
