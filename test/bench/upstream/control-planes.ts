// A control plane with one of each component: Keelson's, or upstream's programs from PATH. Both elect leaders and serve
// TLS. Upstream's client rate limits are lifted, because they would otherwise be what is measured.
import { type ChildProcess, spawn } from "node:child_process";
import { closeSync, openSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { eventually, smallControlPlane, startLocalCluster, temporaryDirectory } from "../../e2e/local-cluster.ts";
import { endProcess } from "../../harness/end-process.ts";
import { adminKeys, type ApiClient, connect } from "../apiserver/client.ts";
import { render, type ServerKind, startServer, stopMs } from "../apiserver/servers.ts";

export type ControlPlane = {
  readonly client: ApiClient;
  /** Of an administrator. */
  readonly kubeconfig: string;
  /** The components by name. */
  readonly pids: ReadonlyMap<string, number>;
  /** Keelson's supervisor. It is counted, although upstream leaves its job to systemd or a kubelet. */
  readonly supervisor?: number;
  readonly stop: () => Promise<void>;
};

export const upstreamPrograms = ["etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"];
const usualPortBase = 27_400;
const readyMs = 180_000;

/** Flags are for upstream's programs, beside or in place of the usual ones. */
export type UpstreamOptions = {
  readonly portBase?: number;
  readonly apiserver?: Readonly<Record<string, string | number>>;
  readonly controllerManager?: Readonly<Record<string, string | number>>;
};

/** Resolves when controller manager and scheduler have both acted. */
export async function startControlPlane(kind: ServerKind, options: UpstreamOptions = {}): Promise<ControlPlane> {
  const plane = await (kind === "keelson" ? startKeelson() : startUpstream(options));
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

async function startKeelson(): Promise<ControlPlane> {
  const flags = [`--port-base=${usualPortBase}`, "--runtime=hollow", "--nodes=0", ...smallControlPlane];
  const cluster = await startLocalCluster(flags);
  const { dataDir, report } = cluster;
  const client = connect(report.apiservers[0] ?? "", adminKeys(dataDir));
  const { supervisor } = JSON.parse(readFileSync(`${dataDir}/run/processes.json`, "utf8")) as { supervisor: number };
  return {
    client,
    kubeconfig: report.kubeconfig ?? "",
    pids: new Map(report.processes.map(({ name, pid }) => [name, pid ?? 0])),
    supervisor,
    stop: async () => {
      client.close();
      await cluster.remove();
    },
  };
}

async function startUpstream(options: UpstreamOptions): Promise<ControlPlane> {
  const { portBase = usualPortBase } = options;
  const directory = temporaryDirectory("upstream");
  const server = await startServer("kubernetes", directory, portBase, {
    "authorization-mode": "Node,RBAC",
    "disable-admission-plugins": "",
    "enable-admission-plugins": "NodeRestriction",
    ...options.apiserver,
  });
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
    client: server.client,
    kubeconfig,
    pids: new Map([
      ["etcd", server.pids.store],
      ["kube-apiserver", server.pids.server],
      ...children.map(([name, { pid }]) => [name, pid ?? 0] as const),
    ]),
    stop: async () => {
      await Promise.all(children.map(([, child]) => endProcess(child, "SIGTERM", stopMs)));
      await server.stop();
      rmSync(directory, { recursive: true, force: true });
    },
  };
}
