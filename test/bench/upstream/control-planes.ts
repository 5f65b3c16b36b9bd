// A control plane with one of each component: that of `keelson up --small`, or upstream's programs from PATH. Both elect
// leaders and serve TLS. Upstream's client rate limits are lifted, because they would otherwise be what is measured.
import { type ChildProcess, spawn } from "node:child_process";
import { closeSync, openSync, rmSync } from "node:fs";
import { join } from "node:path";
import { must } from "@keelson/base";
import { storeLeader } from "../store/cluster.ts";
import { writeCertificates } from "../store/certificates.ts";
import { clusterPids } from "../cluster/pids.ts";
import { eventually, startLocalCluster, temporaryDirectory } from "../../e2e/local-cluster.ts";
import { endProcess } from "../../harness/end-process.ts";
import { adminKeys, type ApiClient, connect } from "../apiserver/client.ts";
import { render, type ServerKind, startServer, stopMs } from "../apiserver/servers.ts";

export type ControlPlane = {
  readonly kind: ServerKind;
  /** Of the first API server. */
  readonly client: ApiClient;
  readonly apiservers: readonly ApiClient[];
  /** Of an administrator. */
  readonly kubeconfig: string;
  /**
   * The current processes, under Keelson's names on both sides. Keelson's supervisor is among them, although upstream
   * leaves its job to systemd or a kubelet.
   */
  readonly pids: () => ReadonlyMap<string, number>;
  /** Sends SIGKILL to the store's leader, which is then started again. */
  readonly killStoreLeader: () => Promise<void>;
  readonly stop: () => Promise<void>;
};

export const upstreamPrograms = ["etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"];
const usualPortBase = 27_400;
const readyMs = 180_000;

/** Flags are beside or in place of the usual ones: `upFlags` for `keelson up`, and the others for upstream's programs. */
export type PlaneOptions = {
  /** With this, the store has so many members and mutual TLS on both sides. */
  readonly storeMembers?: number;
  /** Of Keelson. Upstream has one. */
  readonly apiservers?: number;
  readonly portBase?: number;
  readonly upFlags?: readonly string[];
  readonly apiserver?: Readonly<Record<string, string | number>>;
  readonly controllerManager?: Readonly<Record<string, string | number>>;
};

/** Resolves when controller manager and scheduler have both acted. */
export async function startControlPlane(kind: ServerKind, options: PlaneOptions = {}): Promise<ControlPlane> {
  const plane = await (kind === "keelson" ? startKeelson(options) : startUpstream(options));
  const exists = async (path: string): Promise<boolean> => (await plane.client.ask("GET", path)).status === 200;
  const works = async (): Promise<boolean> =>
    (await exists("/api/v1/namespaces/default/serviceaccounts/default")) &&
    exists("/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/kube-scheduler");
  try {
    await eventually(`the controllers and the scheduler of ${kind}`, works, readyMs);
  } catch (error) {
    await plane.stop();
    throw error;
  }
  return plane;
}

async function startKeelson(options: PlaneOptions): Promise<ControlPlane> {
  const { portBase = usualPortBase, storeMembers = 1, apiservers = 1, upFlags = [] } = options;
  const flags = { "port-base": portBase, runtime: "hollow", nodes: 0, "store-members": storeMembers, apiservers };
  const cluster = await startLocalCluster(["--small", ...render(flags), ...upFlags]);
  const { dataDir, report } = cluster;
  const clients = report.apiservers.map((url) => connect(url, adminKeys(dataDir)));
  const { ca = "", cert = "", key = "", endpoints } = report.store;
  const members = endpoints.map((url, i) => ({ name: `store-${i + 1}`, clientPort: Number(new URL(url).port) }));
  return {
    kind: "keelson",
    client: must(clients[0], "it has an API server"),
    apiservers: clients,
    kubeconfig: report.kubeconfig ?? "",
    pids: () => clusterPids(dataDir),
    // `keelson status` and `keelson kill` would take half a second of CPU time each from the cluster.
    killStoreLeader: async () => {
      const { name } = await storeLeader(members, { caFile: ca, certFile: cert, keyFile: key });
      const pid = clusterPids(dataDir).get(name);
      if (pid === undefined) throw new Error(`${name} leads, but the supervisor lists no process for it`);
      process.kill(pid, "SIGKILL");
    },
    stop: async () => {
      for (const client of clients) client.close();
      await cluster.remove();
    },
  };
}

async function startUpstream(options: PlaneOptions): Promise<ControlPlane> {
  const { portBase = usualPortBase } = options;
  const directory = temporaryDirectory("upstream");
  const members = options.storeMembers;
  const store = members === undefined ? {} : { members, tls: await writeCertificates(directory) };
  const apiserverFlags = {
    "authorization-mode": "Node,RBAC",
    "disable-admission-plugins": "",
    "enable-admission-plugins": "NodeRestriction",
    ...options.apiserver,
  };
  const server = await startServer("kubernetes", directory, portBase, apiserverFlags, store);
  const { kubeconfig } = server;
  const shared = {
    kubeconfig,
    "bind-address": "127.0.0.1",
    "kube-api-qps": 10_000,
    "kube-api-burst": 10_000,
    // With the defaults, both exit when the load delays a renewal by ten seconds.
    "leader-elect-lease-duration": "120s",
    "leader-elect-renew-deadline": "100s",
  };
  const flagsOf = {
    "kube-controller-manager": {
      ...shared,
      "secure-port": portBase + 11,
      "root-ca-file": join(directory, "ca.crt"),
      "service-account-private-key-file": join(directory, "accounts.key"),
      ...options.controllerManager,
    },
    "kube-scheduler": { ...shared, "secure-port": portBase + 12 },
  };
  const children = Object.entries(flagsOf).map(([name, flags]): readonly [string, ChildProcess] => {
    const log = openSync(join(directory, `${name}.log`), "a");
    const child = spawn(name, render(flags), { stdio: ["ignore", log, log] });
    closeSync(log);
    return [name, child];
  });
  return {
    kind: "kubernetes",
    client: server.client,
    apiservers: [server.client],
    kubeconfig,
    pids: () =>
      new Map([
        ...server.store.members.map(({ pid }, i) => [`store-${i + 1}`, pid] as const),
        ["apiserver-1", server.pids.server],
        ...children.map(([name, { pid }]) => [`${name.replace("kube-", "")}-1`, pid ?? 0] as const),
      ]),
    killStoreLeader: async () => {
      const { name } = await server.store.leader();
      await server.store.kill(name, "SIGKILL");
      await server.store.restart(name);
    },
    stop: async () => {
      await Promise.all(children.map(([, child]) => endProcess(child, "SIGTERM", stopMs)));
      await server.stop();
      rmSync(directory, { recursive: true, force: true });
    },
  };
}
