// Three store members as plain processes without a supervisor, so a killed one stays down until a scenario starts it.
// Peers can be connected through proxies or network namespaces, data can be on separate file systems, and clocks can be
// skewed. `stop` ends and removes everything.
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { AppError, must } from "@keelson/base";
import type { RpcChannel } from "@keelson/ports";
import { compileCache, mainOf, portIsFree } from "@keelson/supervisor";
import { type MemberUrls, storeMainIn, StoreMembers } from "../../test/harness/store-members.ts";
import { LoopDisk } from "../faults/loop-disk.ts";
import { PacketNetwork } from "../faults/packet-network.ts";
import { PeerProxies } from "../faults/peer-proxy.ts";
import { SyncFaults } from "../faults/syscalls.ts";
import { otherCheckout } from "./other-checkout.ts";
import { GrpcJsClients } from "../traffic/grpc-js-clients.ts";
import { StoreCertificates } from "./certificates.ts";

/** Generous: on a machine full of other work a start takes half a minute. */
const readyLimitMs = 60_000;
const faketimeLibraries = [
  "/usr/lib/x86_64-linux-gnu/faketime/libfaketime.so.1",
  "/usr/lib/aarch64-linux-gnu/faketime/libfaketime.so.1",
];
/** The certificate lifetime in scenarios that do not test expiry. */
const certificatesLastMs = 24 * 60 * 60 * 1000;
/** A member that is cut off must not hold up the questions to the others. */
const answerMs = 1_000;
const portKinds = ["client", "peer", "metrics", "advertised"] as const;

/** What a scenario changed for one member; kept over its restarts. */
export type Launch = {
  /** Root of the checkout whose store is run. */
  readonly checkout?: string;
  /** It joins the cluster that exists. */
  readonly joins?: boolean;
};

export type StoreClusterOptions = {
  readonly portBase: number;
  readonly members: number;
  /** Peers talk through proxies that can delay, hold back and reset. */
  readonly proxied: boolean;
  /** Every member in a network namespace of its own, joined by packets that can be dropped. */
  readonly namespaces: boolean;
  /** Clients and peers speak TLS, with certificates of this lifetime. Undefined: plain. */
  readonly tlsMs: number | undefined;
  /** File systems of their own for the data of the first member or of all; undefined: the common disk. */
  readonly disks: { readonly bytes: number; readonly of: "first" | "all" } | undefined;
  /** The wall clock of every member can be moved (needs libfaketime). */
  readonly skewedClock: boolean;
  /** Members start from the other checkout, until a scenario sets them another launch. */
  readonly fromOther: boolean;
  readonly flags: readonly string[];
  /** The members are this etcd program, with its default timing. */
  readonly etcd?: string;
};

export class StoreCluster {
  readonly directory: string;
  readonly names: readonly string[];
  readonly proxies: PeerProxies | undefined;
  readonly packets: PacketNetwork | undefined;
  readonly certificates: StoreCertificates | undefined;
  readonly grpcJs: GrpcJsClients;
  readonly syncs: SyncFaults;
  readonly disks = new Map<string, LoopDisk>();
  readonly #launches = new Map<string, Launch>();
  readonly #options: StoreClusterOptions;
  readonly #members: StoreMembers<string>;
  readonly #paused = new Set<string>();
  #stopped = false;

  private constructor(options: StoreClusterOptions) {
    this.#options = options;
    this.syncs = new SyncFaults(options.etcd === undefined ? "keelson" : "etcd");
    this.directory = mkdtempSync(join(tmpdir(), "keelson-chaos-"));
    this.names = Array.from({ length: options.members }, (_, i) => `store-${i + 1}`);
    this.#members = new StoreMembers({
      directory: this.directory,
      token: "chaos",
      nameOf: (name) => name,
      urlsOf: (name) => this.#urlsOf(name),
      clientTls: () => this.certificates?.client(),
    });
    this.grpcJs = new GrpcJsClients({
      names: this.names,
      endpointOf: (name) => this.#members.endpoint(name),
      tls: () => this.certificates?.client(),
    });
    if (options.proxied) this.proxies = new PeerProxies((pid) => this.#nameOf(pid));
    if (options.namespaces) this.packets = new PacketNetwork(this.names, options.portBase);
    if (options.tlsMs !== undefined) this.certificates = new StoreCertificates(join(this.directory, "pki"));
  }

  /** `onStart` receives the cleanup function before anything runs, since an interrupt can come at any time. */
  static async start(
    options: StoreClusterOptions,
    onStart: (stop: () => Promise<void>) => void,
  ): Promise<StoreCluster> {
    const cluster = new StoreCluster(options);
    onStart(() => cluster.stop());
    try {
      await cluster.#prepare();
      for (const name of cluster.names) cluster.start(name);
      await cluster.ready();
      await cluster.leader();
      return cluster;
    } catch (error) {
      await cluster.stop();
      throw error;
    }
  }

  endpoint(name: string): string {
    return this.#members.endpoint(name);
  }

  get endpoints(): readonly string[] {
    return this.names.map((name) => this.endpoint(name));
  }

  dataDir(name: string): string {
    return this.#members.dataDir(name);
  }

  logFile(name: string): string {
    return this.#members.logFile(name);
  }

  /** A connection to one member, kept until `stop`. */
  channel(name: string): RpcChannel {
    return this.#members.channel(name);
  }

  /** Reconnects the clients with the current certificates. */
  renewChannels(): void {
    this.#members.closeChannels();
    this.grpcJs.closeChannels();
  }

  /** How a member is started from its next start on. */
  setLaunch(name: string, launch: Launch): void {
    this.#launches.set(name, launch);
  }

  /** A member's advertised peer URL. */
  peerUrl(name: string): string {
    return this.#members.peerUrl(name);
  }

  start(name: string): void {
    if (this.#stopped || this.running(name)) return;
    const { checkout, joins = false } = this.#launches.get(name) ?? {};
    const { etcd } = this.#options;
    const main = checkout === undefined ? mainOf("store") : storeMainIn(checkout);
    const program = etcd === undefined ? [process.execPath, main] : [etcd];
    this.#members.spawn(name, {
      cluster: this.names,
      state: joins ? "existing" : "new",
      command: [...(this.packets?.within(name) ?? []), ...program],
      flags: { ...(etcd === undefined && { "instance-name": name }), ...this.certificates?.flags },
      args: this.#options.flags,
      env: { NODE_COMPILE_CACHE: compileCache, ...this.#clockEnvironment(name) },
    });
  }

  running(name: string): boolean {
    return this.#members.isAlive(name);
  }

  pid(name: string): number {
    return must(this.#process(name)?.pid, `${name} runs`);
  }

  /** Sends the signal and waits for the end; resolves with the exit code (null: the signal ended it). */
  async kill(name: string, signal: NodeJS.Signals = "SIGKILL"): Promise<number | null> {
    const child = this.#process(name);
    if (child === undefined) return null;
    const ended = this.#members.end(name);
    child.kill(signal);
    if (this.#paused.delete(name)) child.kill("SIGCONT");
    return ended;
  }

  /** How a member ended by itself within the limit; undefined: it still runs. */
  async ended(name: string, limitMs: number): Promise<{ readonly code: number | null } | undefined> {
    const child = this.#process(name);
    if (child === undefined) return { code: this.#members.processOf(name)?.exitCode ?? null };
    const waiting = new AbortController();
    const { signal } = waiting;
    const exit = once(child, "exit", { signal }).then(
      ([code]) => ({ code: code as number | null }),
      () => undefined,
    );
    const late = sleep(limitMs, undefined, { signal }).catch(() => undefined);
    const first = await Promise.race([exit, late]);
    waiting.abort();
    return first;
  }

  /** The member must be running, or the fault would test nothing. */
  pause(name: string): void {
    must(this.#process(name), `${name} runs`).kill("SIGSTOP");
    this.#paused.add(name);
  }

  resume(name: string): void {
    this.#paused.delete(name);
    this.#process(name)?.kill("SIGCONT");
  }

  /** Moves the wall clock of a member by seconds; only with `skewedClock`. */
  setClockOffset(name: string, seconds: number): void {
    writeFileSync(this.#clockFile(name), `${seconds >= 0 ? "+" : ""}${seconds}\n`);
  }

  /** Call it before files are damaged on purpose. Otherwise a repair fails the run, because it hides a bug. */
  expectRepairs(): void {
    this.#members.expectRepairs();
  }

  wipe(name: string): void {
    rmSync(this.dataDir(name), { recursive: true, force: true });
  }

  /** The member that leads, once exactly one that runs says so. */
  async leader(limitMs = readyLimitMs): Promise<string> {
    const deadline = performance.now() + limitMs;
    for (;;) {
      const found = await this.leaderNow();
      if (found !== undefined) return found;
      if (performance.now() > deadline) throw new AppError("chaos.no-leader", `no leader within ${limitMs} ms`);
      await sleep(25);
    }
  }

  async leaderNow(): Promise<string | undefined> {
    const asked = this.names.filter((name) => this.running(name) && !this.#paused.has(name));
    const leads = await Promise.all(asked.map((name) => this.#members.isLeader(name, answerMs)));
    const leaders = asked.filter((_, i) => leads[i]);
    return leaders.length === 1 ? leaders[0] : undefined;
  }

  /** The number of snapshots that the member has received since it started. */
  async snapshotsReceived(name: string): Promise<number> {
    const metrics = (await this.#members.get(name, "/metrics", answerMs)) ?? "";
    const counts = metrics.matchAll(/^etcd_network_snapshot_receive_success\{[^}]*\} (\d+)$/gm);
    return [...counts].reduce((sum, [, count]) => sum + Number(count), 0);
  }

  /** Members other than `leader`. */
  others(leader: string): string[] {
    return this.names.filter((name) => name !== leader);
  }

  async ready(limitMs = readyLimitMs, names: readonly string[] = this.names): Promise<void> {
    const deadline = performance.now() + limitMs;
    for (const name of names) {
      while (!(await this.#members.isReady(name, answerMs))) {
        if (!this.running(name)) throw new AppError("chaos.not-ready", `${name} ended: ${this.#members.log(name, 1)}`);
        if (performance.now() > deadline) {
          throw new AppError(
            "chaos.not-ready",
            `${name} is not ready after ${limitMs} ms: ${this.#members.log(name, 1)}`,
          );
        }
        await sleep(25);
      }
    }
  }

  /** Ends every process by its id and removes what the run wrote. */
  async stop(): Promise<void> {
    this.#stopped = true;
    this.grpcJs.closeChannels();
    await this.#members.stop();
    await this.syncs.stop();
    this.proxies?.close();
    for (const disk of this.disks.values()) disk.remove();
    if (this.packets?.exists === true) this.packets.remove();
    if (process.env["KEELSON_CHAOS_KEEP"] !== "1") rmSync(this.directory, { recursive: true, force: true });
  }

  async #prepare(): Promise<void> {
    const { disks, tlsMs } = this.#options;
    if (this.#options.proxied && process.platform !== "linux")
      throw new AppError("chaos.tool-missing", "the proxies between members need Linux");
    // Otherwise the traffic could reach a store that is not this run's.
    for (const port of this.names.flatMap((name) => portKinds.map((kind) => this.#port(name, kind)))) {
      if (!(await portIsFree(port)))
        throw new AppError("chaos.port-in-use", `port ${port} is in use: choose another --port-base`);
    }
    this.packets?.create();
    await this.certificates?.issue(tlsMs ?? certificatesLastMs);
    for (const name of this.names) {
      if (this.#options.fromOther) this.setLaunch(name, { checkout: otherCheckout(this.directory) });
      if (this.#options.skewedClock) this.setClockOffset(name, 0);
      await this.proxies?.listen(name, this.#port(name, "advertised"), this.#port(name, "peer"));
    }
    if (disks === undefined) return;
    for (const name of disks.of === "all" ? this.names : this.names.slice(0, 1))
      this.disks.set(name, new LoopDisk(this.dataDir(name), disks.bytes));
  }

  #urlsOf(name: string): MemberUrls {
    const host = this.packets?.host(name) ?? "127.0.0.1";
    const scheme = this.certificates === undefined ? "http" : "https";
    return {
      client: `${scheme}://${host}:${this.#port(name, "client")}`,
      peer: `${scheme}://${host}:${this.#port(name, "peer")}`,
      advertisedPeer: `${scheme}://${host}:${this.#port(name, this.#options.proxied ? "advertised" : "peer")}`,
      metrics: `http://${host}:${this.#port(name, "metrics")}`,
    };
  }

  #port(name: string, kind: (typeof portKinds)[number]): number {
    return this.#options.portBase + this.names.indexOf(name) * portKinds.length + portKinds.indexOf(kind);
  }

  #process(name: string): ChildProcess | undefined {
    return this.running(name) ? this.#members.processOf(name) : undefined;
  }

  #clockFile(name: string): string {
    return join(this.directory, `${name}.clock`);
  }

  #clockEnvironment(name: string): Record<string, string> {
    if (!this.#options.skewedClock) return {};
    return {
      LD_PRELOAD: findFaketime(),
      FAKETIME_TIMESTAMP_FILE: this.#clockFile(name),
      FAKETIME_NO_CACHE: "1",
      FAKETIME_DONT_FAKE_MONOTONIC: "1",
    };
  }

  #nameOf(pid: number): string | undefined {
    return this.names.find((name) => this.#process(name)?.pid === pid);
  }
}

function findFaketime(): string {
  const found = faketimeLibraries.find((path) => existsSync(path));
  if (found !== undefined) return found;
  throw new AppError("chaos.tool-missing", "libfaketime is not installed (Debian: apt-get install libfaketime)");
}
