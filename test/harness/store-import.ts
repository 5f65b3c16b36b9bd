// A real etcd, and the members of a store that import it with `keelson store import`, for tests and benchmarks.
import { execFileSync } from "node:child_process";
import { existsSync, rmSync } from "node:fs";
import { keyAfter, shellWord } from "@keelson/base";
import type { RpcChannel } from "@keelson/ports";
import { ownModulesFlag } from "@keelson/supervisor";
import { etcdserverpb, type mvccpb } from "@keelson/wire";
import { cliMain, keelson, onPath, type Ran, temporaryDirectory } from "../e2e/local-cluster.ts";
import { freePorts } from "./free-ports.ts";
import { type Flags, loopbackUrls, storeMain, StoreMembers } from "./store-members.ts";

export type ImportLab = Awaited<ReturnType<typeof startImportLab>>;

export const allKeys = { key: new Uint8Array([0]), rangeEnd: new Uint8Array([0]) };

const startLimitMs = 600_000;

/** `scheme` is that of the new members' peer URLs. */
export async function startImportLab(etcdFlags: Flags = {}, scheme = "http") {
  const directory = temporaryDirectory("import");
  const ports = await freePorts(12);
  const urlsOf = (member: number) => loopbackUrls(ports.slice(3 * member));
  const etcd = new StoreMembers({ directory, token: "old", urlsOf, nameOf: () => "etcd" });
  const store = new StoreMembers({
    directory,
    token: "new",
    urlsOf: (member: number) => ({ ...urlsOf(member), peer: urlsOf(member).peer.replace("http", scheme) }),
  });
  const startEtcd = (): Promise<void> => {
    etcd.spawn(0, { cluster: [0], command: ["etcd"], flags: etcdFlags });
    return etcd.ready([0], startLimitMs, async () => (await etcd.get(0, "/health"))?.includes("true") === true);
  };
  await startEtcd();
  return {
    directory,
    etcd,
    store,
    startEtcd,
    /** Runs `keelson store import … && keelson-store …` as the manual does, until the import is ready. */
    importMember: (member: number, cluster: readonly number[], more: { both?: Flags; import?: Flags } = {}) => {
      const flags = {
        endpoints: etcd.endpoint(0),
        name: `m${member}`,
        "data-dir": store.dataDir(member),
        "initial-cluster": cluster.map((other) => `m${other}=${store.peerUrl(other)}`).join(),
        "initial-cluster-token": "new",
        ...more.both,
        ...more.import,
      };
      const words = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
      // The import ends with the shell, which is the process that `store` stops.
      const importing = ["setpriv", "--pdeathsig=TERM", process.execPath, ownModulesFlag, cliMain, "store", "import"];
      const script = `${[...importing, ...words].map(shellWord).join(" ")} && exec "$@"`;
      const command = ["sh", "-c", script, "sh", process.execPath, ownModulesFlag, storeMain];
      const earlierRuns = existsSync(store.logFile(member)) ? store.log(member).length : 0;
      store.spawn(member, { cluster, command, flags: more.both ?? {} });
      return store.ready([member], startLimitMs, async () =>
        store.log(member).includes("ready for the switch", earlierRuns),
      );
    },
    /** It has no quiet period, unless `flags` give one. */
    switch: (...flags: string[]): Promise<Ran> =>
      keelson("store", "import", "switch", store.peerUrl(1), "--quiet-period=0s", ...flags),
    /** Replaces etcd's data with a snapshot. The cluster ID stays the same, as does that of the member. */
    restoreEtcd: async (snapshot: string): Promise<void> => {
      await etcd.end(0, "SIGKILL");
      rmSync(etcd.dataDir(0), { recursive: true });
      execFileSync(
        onPath("etcdutl") ? "etcdutl" : "etcdctl",
        [
          "snapshot",
          "restore",
          snapshot,
          "--name=etcd",
          `--data-dir=${etcd.dataDir(0)}`,
          `--initial-cluster=etcd=${etcd.peerUrl(0)}`,
          `--initial-advertise-peer-urls=${etcd.peerUrl(0)}`,
          "--initial-cluster-token=old",
        ],
        { stdio: "pipe" },
      );
      await startEtcd();
    },
    stop: async (): Promise<void> => {
      await Promise.all([store.stop(), etcd.stop()]);
      rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
    },
  };
}

/** All key-values at a revision, page by page. */
export async function* keyValuesAt(channel: RpcChannel, revision: number): AsyncGenerator<mvccpb.KeyValue> {
  for (let key: Uint8Array | undefined = allKeys.key; key !== undefined;) {
    const page: etcdserverpb.RangeResponse = await channel.unary(etcdserverpb.KV.Range, {
      ...allKeys,
      key,
      revision,
      limit: 2_000,
    });
    yield* page.kvs;
    const last = page.more ? page.kvs.at(-1) : undefined;
    key = last && keyAfter(last.key);
  }
}
