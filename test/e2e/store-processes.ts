// Three real store members on loopback ports, for tests that kill, restart and talk to them.
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type RpcChannel, RpcError } from "@keelson/ports";
import { freePorts } from "../harness/free-ports.ts";
import { loopbackUrls, storeMain, StoreMembers } from "../harness/store-members.ts";

const firstMembers = [1, 2, 3] as const;
/** Members may be added up to this number. */
const membersMax = 8;
const readyLimitMs = 60_000;

export type StoreOptions = {
  /** Numbers of the first members; default 1, 2, 3. */
  readonly members?: readonly number[];
  /** A tar archive of data directories that the members begin with. */
  readonly archive?: string;
  /** Further flags for every member. */
  readonly flags?: Readonly<Record<string, string>>;
  /** The program, if not today's. */
  readonly main?: string;
};

export type SpawnOptions = {
  readonly main?: string;
  readonly join?: readonly number[];
  readonly flags?: Readonly<Record<string, string>>;
};

export class StoreProcesses {
  readonly directory = mkdtempSync(join(tmpdir(), "keelson-store-e2e-"));
  readonly #processes: StoreMembers;
  readonly #first: readonly number[];
  readonly #extraFlags: Readonly<Record<string, string>>;

  constructor(ports: readonly number[], options: StoreOptions) {
    const urlsOf = (member: number) => loopbackUrls(ports.slice((member - 1) * 3));
    this.#processes = new StoreMembers({ directory: this.directory, token: "e2e", urlsOf });
    this.#first = options.members ?? firstMembers;
    this.#extraFlags = options.flags ?? {};
  }

  static async start(options: StoreOptions = {}): Promise<StoreProcesses> {
    const store = new StoreProcesses(await freePorts(membersMax * 3), options);
    if (options.archive !== undefined) execFileSync("tar", ["-xzf", options.archive, "-C", store.directory]);
    for (const member of store.#first) store.spawn(member, options);
    await store.ready();
    return store;
  }

  get endpoints(): string[] {
    return this.#first.map((member) => this.endpoint(member));
  }

  /** A channel to the member, the same each time; closed with the cluster. */
  channel(member: number): RpcChannel {
    return this.#processes.channel(member);
  }

  peerUrl(member: number): string {
    return this.#processes.peerUrl(member);
  }

  logOf(member: number, lines?: number): string {
    return this.#processes.log(member, lines);
  }

  /** Takes a member's disk away. */
  loseDisk(member: number): void {
    rmSync(this.#processes.dataDir(member), { recursive: true, force: true });
  }

  /** Call it before files are damaged on purpose. Otherwise a repair fails the test. */
  expectRepairs(): void {
    this.#processes.expectRepairs();
  }

  /** Resolves with the exit code once the member's process has ended by itself. */
  ended(member: number): Promise<number | null> {
    return this.#processes.end(member);
  }

  endpoint(member: number): string {
    return this.#processes.endpoint(member);
  }

  /** Starts a first member, or with `join` one that was added to the members given; `flags` count more than the usual ones. */
  spawn(member: number, { join: joined, flags: more, main = storeMain }: SpawnOptions = {}): void {
    this.#processes.spawn(member, {
      cluster: joined ?? this.#first,
      state: joined === undefined ? "new" : "existing",
      command: [process.execPath, main],
      flags: { "instance-name": `m${member}`, ...this.#extraFlags, ...more },
    });
  }

  /** Sends the signal and waits for the end of the process. Returns its exit code. */
  kill(member: number, signal: NodeJS.Signals = "SIGKILL"): Promise<number | null> {
    return this.#processes.end(member, signal, readyLimitMs);
  }

  runs(member: number): boolean {
    return this.#processes.started.includes(member);
  }

  /** SIGSTOP or SIGCONT: the process stands still, or goes on. */
  signal(member: number, signal: "SIGSTOP" | "SIGCONT"): void {
    this.#processes.processOf(member)?.kill(signal);
  }

  /** Resolves when every running member answers /readyz. */
  ready(): Promise<void> {
    return this.#processes.ready(this.#processes.started, readyLimitMs);
  }

  /** The member that leads, once there is one. */
  async leader(): Promise<number> {
    const deadline = Date.now() + readyLimitMs;
    for (;;) {
      for (const member of this.#processes.started) if (await this.#processes.isLeader(member)) return member;
      if (Date.now() > deadline) throw new Error("no leader");
      await sleep(50);
    }
  }

  async stop(): Promise<void> {
    await this.#processes.stop();
    rmSync(this.directory, { recursive: true, force: true });
  }
}

/** Again while the cluster is busy with something else, a change of leader for instance: up to half a minute. */
export async function retried<T>(what: () => Promise<T>): Promise<T> {
  for (let attempt = 0; ; attempt++) {
    try {
      return await what();
    } catch (error) {
      if (attempt >= 120 || !(error instanceof RpcError)) throw error;
      await sleep(250);
    }
  }
}

export function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
