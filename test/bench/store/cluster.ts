// Three members of etcd or of the store as bare processes on fixed ports, each in a data directory of its own.
import { mkdirSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { ensureBundles } from "@keelson/supervisor";
import { etcdserverpb } from "@keelson/wire";
import {
  type Flags,
  loopbackUrls,
  mutualTlsFlags,
  storeMain,
  StoreMembers,
  type TlsFiles,
} from "../../harness/store-members.ts";
import { callOnce } from "./grpc-call.ts";

export type ServerKind = "etcd" | "keelson";

export interface Member {
  readonly name: string;
  readonly clientPort: number;
  readonly pid: number;
}

export interface BenchCluster {
  readonly kind: ServerKind;
  readonly members: readonly Member[];
  /** Which member leads, as the members say. */
  leader(): Promise<Member>;
  /** Sends a signal and waits until the process has gone. */
  kill(name: string, signal: "SIGKILL" | "SIGTERM"): Promise<void>;
  /** Starts a killed member again, and waits until it answers reads. */
  restart(name: string, limitMs?: number): Promise<void>;
  /** Removes a follower, adds a new member with its name and an empty directory, and waits until that answers reads. */
  replace(name: string): Promise<void>;
  /** As `replace`, without the wait. Resolves with the new member's id. Its peers dial `proxyPort`, if there is one. */
  startReplacement(name: string, proxyPort?: number): Promise<bigint>;
  /** Call it before a member's files are damaged on purpose. */
  expectRepairs(): void;
  stop(): Promise<void>;
}

export type ClusterOptions = {
  readonly kind: ServerKind;
  readonly directory: string;
  readonly portBase: number;
  /** How many (3). */
  readonly members?: number;
  /** Directory for CPU profiles of our members. */
  readonly profileTo?: string | undefined;
  /** The peer's program (`etcd`, from PATH). */
  readonly etcd?: string | undefined;
  /** The root of another checkout, whose store is started. */
  readonly checkout?: string | undefined;
  /** With it, clients and peers use mutual TLS. */
  readonly tls?: TlsFiles;
  /** Further flags of the members, of Node.js for ours, and further variables. */
  readonly flags?: Flags;
  readonly nodeFlags?: readonly string[];
  readonly env?: NodeJS.ProcessEnv;
};

const allNames = ["m1", "m2", "m3"] as const;
/** The `keelson-store` command, so that a member has the Node.js flags and the environment that a user's has. */
const storeCommand = "deploy/bootstrap/programs/keelson-store.cjs";
const readyMs = 60_000;
/** A new member must receive all data first. */
const replacedMs = 1_800_000;

export async function startCluster(options: ClusterOptions): Promise<BenchCluster> {
  const { kind, directory, portBase, tls, checkout = join(storeMain, "../../../..") } = options;
  const names = allNames.slice(0, options.members);
  const clientPort = (name: string): number => portBase + 2 * allNames.indexOf(name as "m1");
  const proxied = new Map<string, { readonly advertisedPeer: string }>();
  const processes = new StoreMembers<string>({
    directory,
    token: `bench-${portBase}`,
    nameOf: (name) => name,
    urlsOf: (name) => ({
      ...loopbackUrls([clientPort(name), clientPort(name) + 1], tls !== undefined),
      ...proxied.get(name),
    }),
  });
  const members = (): Member[] =>
    names.map((name) => ({ name, clientPort: clientPort(name), pid: processes.processOf(name)?.pid ?? 0 }));
  // Node's profiler sends SIGPROF, which kills the launcher if it arrives during execve. So the launcher takes no samples.
  const launcherFlags = options.profileTo === undefined ? [] : ["--cpu-prof-interval=60000000"];
  const launcher = [process.execPath, ...launcherFlags, join(checkout, storeCommand)];
  const start = (name: string, state: "new" | "existing" = "new"): void => {
    mkdirSync(processes.dataDir(name), { recursive: true, mode: 0o700 });
    processes.spawn(name, {
      cluster: names,
      state,
      command: kind === "etcd" ? [options.etcd ?? "etcd"] : launcher,
      flags: { "quota-backend-bytes": String(8 * 1024 ** 3), ...(tls && mutualTlsFlags(tls)), ...options.flags },
      env: { NODE_OPTIONS: nodeOptionsOf(options, name), ...options.env },
    });
  };
  const answering = (name: string, limitMs = readyMs): Promise<void> =>
    processes.ready([name], limitMs, () =>
      callOnce(clientPort(name), etcdserverpb.KV.Range, { key: new Uint8Array([1]) }, tls).then(
        () => true,
        () => false,
      ),
    );
  const leader = (): Promise<Member> => storeLeader(members(), tls);
  const startReplacement = async (name: string, proxyPort?: number): Promise<bigint> => {
    const { Cluster } = etcdserverpb;
    const { clientPort: port } = await leader();
    const { members: listed } = await callOnce(port, Cluster.MemberList, {}, tls);
    await callOnce(port, Cluster.MemberRemove, { ID: listed.find((one) => one.name === name)?.ID ?? 0n }, tls);
    await processes.end(name, "SIGKILL");
    await rm(processes.dataDir(name), { recursive: true });
    if (proxyPort !== undefined)
      proxied.set(name, { advertisedPeer: processes.peerUrl(name).replace(/\d+$/, String(proxyPort)) });
    const { member } = await callOnce(port, Cluster.MemberAdd, { peerURLs: [processes.peerUrl(name)] }, tls);
    start(name, "existing");
    return member?.ID ?? 0n;
  };
  if (kind === "keelson") await ensureBundles();
  for (const name of names) start(name);
  const stop = (): Promise<void> => processes.stop("SIGTERM");
  try {
    for (const name of names) await answering(name);
  } catch (error) {
    await stop();
    throw error;
  }
  return {
    kind,
    get members() {
      return members();
    },
    leader,
    kill: async (name, signal) => void (await processes.end(name, signal)),
    restart: async (name, limitMs) => {
      start(name);
      await answering(name, limitMs);
    },
    startReplacement,
    expectRepairs: () => processes.expectRepairs(),
    replace: async (name) => {
      await startReplacement(name);
      await answering(name, replacedMs);
    },
    stop,
  };
}

/** Waits until one of the members says that it leads. */
export async function storeLeader<One extends Pick<Member, "clientPort">>(
  members: readonly One[],
  tls: TlsFiles | undefined,
): Promise<One> {
  const until = performance.now() + readyMs;
  while (performance.now() < until) {
    for (const member of members) {
      // A member that is down does not lead.
      const status = await callOnce(member.clientPort, etcdserverpb.Maintenance.Status, {}, tls).catch(() => undefined);
      if (status !== undefined && status.leader !== 0n && status.leader === status.header?.memberId) return member;
    }
    await sleep(20);
  }
  throw new Error(`the store has no leader after ${readyMs / 1000} s`);
}

function nodeOptionsOf(options: ClusterOptions, name: string): string {
  const profile =
    options.profileTo === undefined
      ? []
      : ["--cpu-prof", `--cpu-prof-dir=${options.profileTo}`, `--cpu-prof-name=${name}.cpuprofile`];
  return [process.env["NODE_OPTIONS"] ?? "", ...(options.nodeFlags ?? []), ...profile].join(" ");
}
