// Store members as bare processes, plain or with mutual TLS on both ports, with what abuse and soak look at from
// outside: process figures, metrics, logs, hashes. Members can be added and taken away while the cluster runs.
import { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { utf8 } from "@keelson/base";
import { createCa, issueCertificate } from "@keelson/pki";
import { heapFlags, storeNodeFlags } from "@keelson/components";
import { RpcError, type RpcChannel, type TlsMaterial } from "@keelson/ports";
import { etcdserverpb } from "@keelson/wire";
import { freePorts } from "../../harness/free-ports.ts";
import { anonymousMb, cpuSeconds, residentMb } from "../../harness/process-usage.ts";
import { type Flags, loopbackUrls, mutualTlsFlags, storeMain, StoreMembers } from "../../harness/store-members.ts";

const readyMs = 120_000;
const stopMs = 10_000;
/** Client, peer and metrics port of one member. */
const portsPerMember = 3;
const membersMax = 8;

export type ClusterOptions = {
  readonly directory: string;
  /** First of 24 ports; undefined: free ones. */
  readonly portBase?: number | undefined;
  readonly tls?: boolean;
  /** Numbers of the first members; default 1, 2, 3. */
  readonly members?: readonly number[];
  readonly flags?: Readonly<Record<string, string>>;
};

/** What one member's process holds. */
export type Footprint = { readonly rssMb: number; readonly fds: number; readonly cpuSeconds: number };

export class StoreCluster {
  readonly directory: string;
  readonly scheme: "http" | "https";
  /** What a client with a certificate of the cluster shows; undefined without TLS. */
  readonly clientTls: TlsMaterial | undefined;
  readonly #ports: readonly number[];
  readonly #flags: Flags;
  readonly #processes: StoreMembers;

  private constructor(options: ClusterOptions, ports: readonly number[], clientTls: TlsMaterial | undefined) {
    this.directory = options.directory;
    this.scheme = clientTls === undefined ? "http" : "https";
    this.clientTls = clientTls;
    this.#ports = ports;
    this.#flags = { ...(clientTls && tlsFlags(options.directory)), ...options.flags };
    this.#processes = new StoreMembers({
      directory: options.directory,
      token: "abuse",
      urlsOf: (member) => loopbackUrls(ports.slice((member - 1) * portsPerMember), clientTls !== undefined),
      clientTls: () => clientTls,
    });
  }

  /** Starts the first members and waits until each serves. */
  static async start(options: ClusterOptions): Promise<StoreCluster> {
    mkdirSync(options.directory, { recursive: true, mode: 0o700 });
    const count = portsPerMember * membersMax;
    const { portBase } = options;
    const ports =
      portBase === undefined ? await freePorts(count) : Array.from({ length: count }, (_, i) => portBase + i);
    const tls = options.tls === true ? await writeCertificates(options.directory) : undefined;
    const cluster = new StoreCluster(options, ports, tls);
    const members = options.members ?? [1, 2, 3];
    for (const member of members) cluster.spawn(member, members, "new");
    await Promise.all(members.map((member) => cluster.ready(member)));
    for (const member of members) await cluster.#writable(member);
    return cluster;
  }

  get members(): readonly number[] {
    return this.#processes.started;
  }

  clientPort(member: number): number {
    return this.#port(member, 0);
  }

  peerPort(member: number): number {
    return this.#port(member, 1);
  }

  peerUrl(member: number): string {
    return this.#processes.peerUrl(member);
  }

  spawn(member: number, cluster: readonly number[], state: "new" | "existing"): void {
    const command = [process.execPath, ...heapFlags, ...storeNodeFlags, storeMain];
    this.#processes.spawn(member, { cluster, state, command, flags: this.#flags });
  }

  ready(member: number): Promise<void> {
    return this.#processes.ready([member], readyMs);
  }

  /** Waits until a write through the member succeeds: the first election may not be the last. */
  async #writable(member: number): Promise<void> {
    const until = performance.now() + readyMs;
    for (;;) {
      try {
        await this.channel(member).unary(etcdserverpb.KV.Put, { key: utf8("started") }, { timeoutMs: 10_000 });
        return;
      } catch (error) {
        if (!(error instanceof RpcError) || performance.now() > until) throw error;
        await sleep(100);
      }
    }
  }

  /** A gRPC channel to a member, made once. */
  channel(member: number): RpcChannel {
    return this.#processes.channel(member);
  }

  /** Ids by member number, for those that the members list. */
  async ids(through: number): Promise<Map<number, bigint>> {
    const { members } = await this.channel(through).unary(
      etcdserverpb.Cluster.MemberList,
      { linearizable: true },
      { timeoutMs: 10_000 },
    );
    const ids = new Map<number, bigint>();
    for (let member = 1; member <= membersMax; member++) {
      const found = members.find((one) => one.peerURLs.includes(this.peerUrl(member)));
      if (found !== undefined) ids.set(member, found.ID);
    }
    return ids;
  }

  async status(member: number): Promise<etcdserverpb.StatusResponse> {
    return this.channel(member).unary(etcdserverpb.Maintenance.Status, {}, { timeoutMs: 10_000 });
  }

  async metrics(member: number): Promise<string> {
    return (await this.#processes.get(member, "/metrics")) ?? "";
  }

  /** Equal numbers mean equal data: HashKV of every member at one revision all of them have applied. */
  async hashes(members = this.members): Promise<Map<number, string>> {
    const key = utf8("a");
    const [first] = members;
    if (first === undefined) return new Map();
    const revision = (await this.channel(first).unary(etcdserverpb.KV.Range, { key })).header?.revision ?? 0;
    const hashOf = async (member: number): Promise<[number, string]> => {
      await this.channel(member).unary(etcdserverpb.KV.Range, { key });
      const answer = await this.channel(member).unary(etcdserverpb.Maintenance.HashKV, { revision });
      return [member, `${answer.hash}@${answer.hashRevision}`];
    };
    return new Map(await Promise.all(members.map(hashOf)));
  }

  pid(member: number): number {
    return this.#processes.processOf(member)?.pid ?? 0;
  }

  alive(member: number): boolean {
    return this.#processes.isAlive(member);
  }

  footprint(member: number): Footprint {
    const pid = this.pid(member);
    return { rssMb: residentMb(pid), fds: readdirSync(`/proc/${pid}/fd`).length, cpuSeconds: cpuSeconds(pid) };
  }

  /** Memory that is the process's own: mapped table files come and go with the page cache. */
  ownMb(member: number): number {
    return anonymousMb(this.pid(member));
  }

  log(member: number): string {
    return this.#processes.log(member);
  }

  /** Waits for the end of a member that ends by itself, or ends it. Returns its exit code. */
  async ended(member: number, signal?: NodeJS.Signals): Promise<number | null> {
    const timer = setTimeout(() => this.#processes.processOf(member)?.kill("SIGKILL"), stopMs);
    const code = await this.#processes.end(member, signal);
    clearTimeout(timer);
    this.#processes.closeChannels([member]);
    return code;
  }

  stop(): Promise<void> {
    return this.#processes.stop("SIGTERM");
  }

  #port(member: number, kind: number): number {
    return this.#ports[(member - 1) * portsPerMember + kind] as number;
  }
}

function tlsFlags(directory: string): Flags {
  const file = (name: string): string => `${directory}/pki/${name}`;
  return mutualTlsFlags({ caFile: file("ca.crt"), certFile: file("server.crt"), keyFile: file("server.key") });
}

async function writeCertificates(directory: string): Promise<TlsMaterial> {
  mkdirSync(`${directory}/pki`, { recursive: true, mode: 0o700 });
  const authority = await createCa("abuse");
  const names = { addresses: ["127.0.0.1"], dnsNames: ["localhost"] };
  const server = await issueCertificate(authority, { commonName: "member", usage: ["server", "client"], ...names });
  const client = await issueCertificate(authority, { commonName: "client", usage: ["client"] });
  const write = (name: string, text: string): void => writeFileSync(`${directory}/pki/${name}`, text, { mode: 0o600 });
  write("ca.crt", authority.certificate);
  write("server.crt", server.certificate);
  write("server.key", server.key);
  return { ...client, ca: authority.certificate };
}
