// The one launcher of store members for tests, benchmarks and chaos scenarios: bare processes of Keelson's store or of
// etcd, which take the same flags. Nothing restarts a member, and none outlives this process.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, existsSync, openSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { createGrpcClient } from "@keelson/adapters";
import type { RpcChannel, TlsMaterial } from "@keelson/ports";
import { endProcess } from "./end-process.ts";

export const thisCheckout = join(import.meta.dirname, "..", "..");
/** Entry point of the store, or of the build that the environment names. */
export const storeMain = process.env["KEELSON_STORE_MAIN"] ?? storeMainIn(thisCheckout);

export type Flags = Readonly<Record<string, string>>;

export type MemberUrls = {
  readonly client: string;
  readonly peer: string;
  /** Where the other members dial, if that is a proxy. */
  readonly advertisedPeer?: string;
  /** Needed for `get`, `isReady` and `isLeader`. */
  readonly metrics?: string;
};

export type StoreMembersOptions<Id> = {
  /** Gets a data directory and a log file for each member. */
  readonly directory: string;
  readonly token: string;
  readonly urlsOf: (member: Id) => MemberUrls;
  /** By default `m1` for member 1. */
  readonly nameOf?: (member: Id) => string;
  /** What `channel` shows. */
  readonly clientTls?: () => Partial<TlsMaterial> | undefined;
};

export type Launch<Id> = {
  /** The members of `--initial-cluster`. */
  readonly cluster: readonly Id[];
  readonly state?: "new" | "existing";
  /** The words before the flags; by default Node.js with `storeMain`. */
  readonly command?: readonly string[];
  /** They replace the usual flags of the same name. */
  readonly flags?: Flags;
  /** The words after the flags. */
  readonly args?: readonly string[];
  /** In addition to this process's environment. */
  readonly env?: NodeJS.ProcessEnv;
};

const stopMs = 10_000;
const pollMs = 50;

const alive = new Set<ChildProcess>();
process.once("exit", () => {
  for (const child of alive) child.kill("SIGKILL");
});

export class StoreMembers<Id extends number | string = number> {
  readonly #options: StoreMembersOptions<Id>;
  /** The latest process of each member. */
  readonly #children = new Map<Id, ChildProcess>();
  readonly #started = new Set<Id>();
  readonly #channels = new Map<Id, RpcChannel>();
  #expectsRepairs = false;

  constructor(options: StoreMembersOptions<Id>) {
    this.#options = options;
  }

  /** The members that were spawned and not ended with `end`. One that has crashed is still among them. */
  get started(): readonly Id[] {
    return [...this.#started];
  }

  spawn(member: Id, launch: Launch<Id>): void {
    const { command = [process.execPath, storeMain], args = [], env } = launch;
    const flags = Object.entries(this.#flagsOf(member, launch)).map(([name, value]) => `--${name}=${value}`);
    const [program = "", ...words] = [...command, ...flags, ...args];
    const log = openSync(this.logFile(member), "a");
    const state = { XDG_STATE_HOME: join(this.#options.directory, ".state") };
    const child = spawn(program, words, { stdio: ["ignore", log, log], env: { ...process.env, ...state, ...env } });
    closeSync(log);
    alive.add(child);
    child.once("exit", () => alive.delete(child));
    this.#children.set(member, child);
    this.#started.add(member);
  }

  /** Also after its end. */
  processOf(member: Id): ChildProcess | undefined {
    return this.#children.get(member);
  }

  isAlive(member: Id): boolean {
    const child = this.#children.get(member);
    return child !== undefined && alive.has(child);
  }

  /**
   * Sends `signal` and waits for the end, which SIGKILL forces after `limitMs`. Without a signal it waits for the member
   * to end by itself. Resolves with the exit code: null if a signal ended it, or it was not started.
   */
  async end(member: Id, signal?: NodeJS.Signals, limitMs = stopMs): Promise<number | null> {
    const child = this.#children.get(member);
    if (child === undefined) return null;
    this.#started.delete(member);
    if (signal !== undefined) await endProcess(child, signal, limitMs);
    else if (alive.has(child)) await once(child, "exit");
    return child.exitCode;
  }

  /** Call it before files are damaged on purpose. */
  expectRepairs(): void {
    this.#expectsRepairs = true;
  }

  /** Closes the channels and ends all members. Their files stay. Rejects after an unexpected repair, which hides a bug. */
  async stop(signal: NodeJS.Signals = "SIGKILL"): Promise<void> {
    this.closeChannels();
    await Promise.all([...this.#children.keys()].map((member) => this.end(member, signal)));
    if (this.#expectsRepairs) return;
    const repairs = [...this.#children.keys()].flatMap(
      (member) => /^.*repairing this member.*$/m.exec(this.log(member)) ?? [],
    );
    if (repairs.length > 0)
      throw new Error(`a member repaired itself, although nothing was damaged:\n${repairs.join("\n")}`);
  }

  dataDir(member: Id): string {
    return join(this.#options.directory, this.#nameOf(member));
  }

  logFile(member: Id): string {
    return `${this.dataDir(member)}.log`;
  }

  /** All of it, or its last `lines`. */
  log(member: Id, lines?: number): string {
    const text = existsSync(this.logFile(member)) ? readFileSync(this.logFile(member), "utf8") : "";
    return lines === undefined ? text : text.trim().split("\n").slice(-lines).join("\n");
  }

  /** `host:port` for clients. */
  endpoint(member: Id): string {
    return new URL(this.#options.urlsOf(member).client).host;
  }

  peerUrl(member: Id): string {
    const { peer, advertisedPeer = peer } = this.#options.urlsOf(member);
    return advertisedPeer;
  }

  /** The same one each time, until it is closed. */
  channel(member: Id): RpcChannel {
    const channel =
      this.#channels.get(member) ?? createGrpcClient().connect(this.endpoint(member), this.#options.clientTls?.());
    this.#channels.set(member, channel);
    return channel;
  }

  closeChannels(members: readonly Id[] = [...this.#channels.keys()]): void {
    for (const member of members) {
      this.#channels.get(member)?.close();
      this.#channels.delete(member);
    }
  }

  /** From the metrics port. Undefined while the member is dead, paused, too busy or not listening yet. */
  async get(member: Id, path: string, timeoutMs = 5_000): Promise<string | undefined> {
    const url = `${this.#options.urlsOf(member).metrics}${path}`;
    try {
      return await (await fetch(url, { signal: AbortSignal.timeout(timeoutMs) })).text();
    } catch {
      return undefined;
    }
  }

  async isReady(member: Id, timeoutMs?: number): Promise<boolean> {
    return (await this.get(member, "/readyz", timeoutMs)) === "ok\n";
  }

  async isLeader(member: Id, timeoutMs?: number): Promise<boolean> {
    return /^etcd_server_is_leader 1$/m.test((await this.get(member, "/metrics", timeoutMs)) ?? "");
  }

  /** Waits until `probe` holds for each of `members`. Rejects with the end of its log if one ends, or takes too long. */
  async ready(
    members: readonly Id[],
    limitMs: number,
    probe = (member: Id): Promise<boolean> => this.isReady(member),
  ): Promise<void> {
    const deadline = performance.now() + limitMs;
    for (const member of members) {
      while (!(await probe(member))) {
        const isLate = performance.now() > deadline;
        if (isLate || !this.isAlive(member)) {
          const problem = isLate ? `is not ready after ${limitMs} ms` : "has ended";
          throw new Error(`${this.#nameOf(member)} in ${this.#options.directory} ${problem}:\n${this.log(member, 20)}`);
        }
        await sleep(pollMs);
      }
    }
  }

  #nameOf(member: Id): string {
    return this.#options.nameOf?.(member) ?? `m${member}`;
  }

  #flagsOf(member: Id, { cluster, state, flags }: Launch<Id>): Flags {
    const { client, peer, metrics } = this.#options.urlsOf(member);
    return {
      name: this.#nameOf(member),
      "data-dir": this.dataDir(member),
      "listen-client-urls": client,
      "advertise-client-urls": client,
      "listen-peer-urls": peer,
      "initial-advertise-peer-urls": this.peerUrl(member),
      "initial-cluster": cluster.map((other) => `${this.#nameOf(other)}=${this.peerUrl(other)}`).join(","),
      ...(state !== undefined && { "initial-cluster-state": state }),
      "initial-cluster-token": this.#options.token,
      ...(metrics !== undefined && { "listen-metrics-urls": metrics }),
      ...flags,
    };
  }
}

export function storeMainIn(checkout: string): string {
  return join(checkout, "services", "store", "src", "main.ts");
}

/** `ports`: for clients, for peers and, if there is a third, for metrics. */
export function loopbackUrls(ports: readonly number[], isSecure = false): MemberUrls {
  const [client, peer, metrics] = ports;
  const scheme = isSecure ? "https" : "http";
  return {
    client: `${scheme}://127.0.0.1:${client}`,
    peer: `${scheme}://127.0.0.1:${peer}`,
    ...(metrics !== undefined && { metrics: `http://127.0.0.1:${metrics}` }),
  };
}

export type TlsFiles = { readonly caFile: string; readonly certFile: string; readonly keyFile: string };

/** Both ports demand a certificate of the CA. */
export function mutualTlsFlags(server: TlsFiles, peer = server): Flags {
  const flagsOf = (prefix: string, { caFile, certFile, keyFile }: TlsFiles): Flags => ({
    [`${prefix}trusted-ca-file`]: caFile,
    [`${prefix}cert-file`]: certFile,
    [`${prefix}key-file`]: keyFile,
    [`${prefix}client-cert-auth`]: "true",
  });
  return { ...flagsOf("", server), ...flagsOf("peer-", peer) };
}
