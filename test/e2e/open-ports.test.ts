// Proves that a local user without a credential learns no object's name from any port of a default cluster, and cannot use
// its metrics database. The ports come from the kernel, so a new one is covered unasked.
import { existsSync, readFileSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { findMetricsDatabase } from "@keelson/components";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { eventually, type LocalCluster, runCommand, smallControlPlane, startLocalCluster } from "./local-cluster.ts";

const marker = "zq7xk2";
const template = { metadata: { labels: { app: "a" } }, spec: { containers: [{ name: "c", image: "pause" }] } };
const objects = [
  { apiVersion: "v1", kind: "Namespace", metadata: { name: marker } },
  {
    apiVersion: "apps/v1",
    kind: "StatefulSet",
    metadata: { name: marker, namespace: marker },
    spec: { serviceName: "s", selector: { matchLabels: { app: "a" } }, template },
  },
];

/** Those of our services, of NATS, of both databases and of Go programs. */
const paths = [
  ...["/", "/metrics", "/readyz", "/statusz", "/flagz", "/configz", "/pods", "/debug/vars", "/debug/pprof/cmdline"],
  ...["/varz", "/connz?subs=1", "/subsz?subs=1", "/jsz?accounts=1&consumers=1&config=1"],
  ...["/api/v1/label/pod/values", "/federate?match[]={pod!=''}", "/targets", "/config", "/flags"],
];

async function start(): Promise<LocalCluster> {
  const cluster = await startLocalCluster([...smallControlPlane, "--nodes=1", "--runtime=hollow", "--port-base=29400"]);
  onTestFinished(() => cluster.remove());
  expect((await cluster.kubectlApply(JSON.stringify({ apiVersion: "v1", kind: "List", items: objects }))).code).toBe(0);
  await eventually("the pod", async () => (await cluster.kubectl("get", "pods", "-n", marker)).out.includes("Running"));
  return cluster;
}

async function get(url: string, init: RequestInit = {}): Promise<{ readonly status: number; readonly body: string }> {
  try {
    const response = await fetch(url, { ...init, signal: AbortSignal.timeout(5_000) });
    return { status: response.status, body: await response.text() };
  } catch {
    return { status: 0, body: "" }; // the port speaks TLS or another protocol
  }
}

/** The listening TCP sockets of the cluster's processes, as `host:port`, by the name of the process. */
async function portsOf(cluster: LocalCluster): Promise<readonly (readonly [name: string, address: string])[]> {
  const sockets = (await runCommand("ss", ["--no-header", "--listening", "--tcp", "--numeric", "--processes"])).out;
  return (await cluster.status()).processes.flatMap(({ name, pid }) =>
    sockets
      .split("\n")
      .filter((line) => line.includes(`pid=${pid},`))
      .map((line) => [name, line.split(/\s+/)[3] ?? ""] as const),
  );
}

function credentialOf({ dataDir }: LocalCluster): { readonly password: string; readonly init: RequestInit } {
  const file = join(dataDir, "data", "monitoring.password");
  expect(statSync(file).mode & 0o077).toBe(0);
  const password = readFileSync(file, "utf8");
  return { password, init: { headers: { authorization: `Basic ${btoa(`keelson:${password}`)}` } } };
}

async function expectNoLeak(cluster: LocalCluster): Promise<void> {
  const { password } = credentialOf(cluster);
  const leaks: string[] = [];
  for (const [name, address] of await portsOf(cluster))
    for (const path of paths) {
      const { status, body } = await get(`http://${address}${path}`);
      const isMonitoringOfNats = status === 200 && /^(nats|log-store)/.test(name);
      if (body.includes(marker) || body.includes(password) || isMonitoringOfNats) leaks.push(`${name} ${path}`);
    }
  for (const { name, pid } of (await cluster.status()).processes)
    if (readFileSync(`/proc/${pid}/cmdline`, "utf8").includes(password)) leaks.push(`the command line of ${name}`);
  expect(leaks).toEqual([]);
}

test.skipIf(process.platform !== "linux")("no port names an object without the password", async () => {
  const cluster = await start();
  const { address, role } = await cluster.leader("controller-manager");
  expect(role).toBe("leader");
  expect((await get(`http://${address}/metrics`, credentialOf(cluster).init)).body).toContain(marker);
  await expectNoLeak(cluster);
  // The supervisor's and the runtime's sockets have no authentication, so only their owner may reach them.
  const listing = (await runCommand("ss", ["--no-header", "--listening", "--unix"])).out;
  const sockets = listing.split(/\s+/).filter((word) => word.startsWith(cluster.dataDir));
  expect(sockets.length).toBeGreaterThan(1);
  expect(sockets.filter((path) => (statSync(dirname(path)).mode & 0o077) !== 0)).toEqual([]);
});

describe("with VictoriaMetrics or Prometheus", () => {
  // deploy/bootstrap/test-programs.cjs puts one here.
  const unpacked = join(import.meta.dirname, "../../.cache/metrics-database/usr/bin");
  const isMissing = findMetricsDatabase() === undefined && !existsSync(unpacked);

  test.skipIf(isMissing)("the database needs the password, which the API server has", async () => {
    vi.stubEnv("PATH", `${process.env["PATH"]}:${unpacked}`);
    onTestFinished(() => void vi.unstubAllEnvs());
    const cluster = await start();
    const { init } = credentialOf(cluster);
    const { address } = await cluster.process("metrics-database");
    const query = async (text: string) => (await get(`${address}/api/v1/query?query=${text}`, init)).body;
    await eventually(
      "a scrape of a kubelet",
      async () => (await query("keelson_pod_workload")).includes(marker),
      90_000,
    );
    await eventually("a scrape of the controller manager", async () =>
      (await query("statefulset_controller_statefulset_unavailable_replicas")).includes(marker),
    );
    await expectNoLeak(cluster);
    const deletion = `${address}/api/v1/admin/tsdb/delete_series?match[]=keelson_pod_workload`;
    expect((await get(deletion, { method: "POST" })).status).toBe(401);
    const usage = await cluster.kubectl(
      "get",
      "--raw",
      `/apis/history.keelson.io/v1/usage?object=pods&namespace=${marker}`,
    );
    expect(usage.out + usage.err).toContain('"source":"database"');
  });
});
