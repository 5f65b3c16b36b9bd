// One cluster of either server as child processes on loopback ports: etcd, or the store of this repository, with the
// same flags. Members keep their data in a temporary directory that goes away with them.
import { execFileSync } from "node:child_process";
import { accessSync, constants, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import type { RpcChannel } from "@keelson/ports";
import { etcdserverpb } from "@keelson/wire";
import { loopbackUrls, StoreMembers } from "../harness/store-members.ts";
import type { EtcdVersion } from "./differences.ts";

export type ServerKind = "etcd" | "keelson";

const readyLimitMs = 90_000;
/** etcd lets members come and go only after all have been connected for five seconds. */
const connectedMs = 6_000;
const portsPerCluster = 20;

/** Major and minor number of that binary. */
export function etcdVersion(): EtcdVersion {
  const text = execFileSync(findEtcd() ?? "etcd", ["--version"], { encoding: "utf8" });
  const [, major = "0", minor = "0"] = /(\d+)\.(\d+)\.\d+/.exec(text) ?? [];
  return [Number(major), Number(minor)];
}

/** The etcd binary on PATH, or undefined. */
export function findEtcd(): string | undefined {
  for (const directory of (process.env["PATH"] ?? "").split(delimiter)) {
    const file = join(directory, "etcd");
    try {
      accessSync(file, constants.X_OK);
      return file;
    } catch {
      continue; // not in this directory
    }
  }
  return undefined;
}

export class Server {
  readonly kind: ServerKind;
  readonly directory: string;
  /** The client URL of the first member. */
  readonly url: string;
  /** One per member; requests of cases go to the first unless they say otherwise. */
  readonly channels: readonly RpcChannel[];
  readonly #processes: StoreMembers;
  #version: EtcdVersion | undefined;

  private constructor(kind: ServerKind, directory: string, processes: StoreMembers, url: string) {
    this.url = url;
    this.kind = kind;
    this.directory = directory;
    this.#processes = processes;
    this.channels = processes.started.map((member) => processes.channel(member));
  }

  /** Starts `members` members on ports from `portBase` on and waits until all of them know the leader. */
  static async start(kind: ServerKind, options: { members: number; portBase: number }): Promise<Server> {
    const directory = mkdtempSync(join(tmpdir(), `keelson-parity-${kind}-`));
    const base = options.portBase + (kind === "etcd" ? 0 : portsPerCluster);
    const members = Array.from({ length: options.members }, (_, index) => index);
    const processes = new StoreMembers<number>({
      directory,
      token: `parity-${kind}`,
      urlsOf: (member) => loopbackUrls([base + member * 2, base + member * 2 + 1]),
    });
    // Passwords are not what is compared: the cheapest hash will do.
    const launch = kind === "etcd" ? { command: [findEtcd() ?? "etcd"], flags: { "bcrypt-cost": "4" } } : {};
    for (const member of members) processes.spawn(member, { cluster: members, ...launch });
    const server = new Server(kind, directory, processes, `http://127.0.0.1:${base}`);
    try {
      await processes.ready(members, readyLimitMs, (member) => servesReads(processes.channel(member)));
      if (members.length > 1) await new Promise((resolve) => setTimeout(resolve, connectedMs));
    } catch (error) {
      await server.stop();
      throw error;
    }
    return server;
  }

  /** Of etcd, on which some answers depend. */
  get version(): EtcdVersion {
    return (this.#version ??= etcdVersion());
  }

  get channel(): RpcChannel {
    return this.channels[0] as RpcChannel;
  }

  /** Index of the member that leads. */
  async leader(): Promise<number> {
    for (const [index, channel] of this.channels.entries()) {
      const { header, leader } = await channel.unary(etcdserverpb.Maintenance.Status, {}, { timeoutMs: 5_000 });
      if (header?.memberId === leader) return index;
    }
    throw new Error(`${this.kind} has no leader`);
  }

  /** Last lines of the first member's log, for reports. */
  log(): string {
    return this.#processes.log(0, 15);
  }

  async stop(): Promise<void> {
    await this.#processes.stop();
    rmSync(this.directory, { recursive: true, force: true });
  }
}

function servesReads(channel: RpcChannel): Promise<boolean> {
  return channel.unary(etcdserverpb.KV.Range, { key: new Uint8Array([1]) }, { timeoutMs: 2_000 }).then(
    () => true,
    () => false,
  );
}
