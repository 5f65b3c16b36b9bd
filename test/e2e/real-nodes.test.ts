// Proves that a pod is a running program: containers of real nodes answer each other and the machine, by address, by
// Service and by name, are reached by kubectl, and leave nothing behind.
import { existsSync, globSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import {
  cliMain,
  eventually,
  type LocalCluster,
  processesOf,
  startLocalCluster,
  temporaryDirectory,
  smallControlPlane,
} from "./local-cluster.ts";
import { createOfflineMachine, type OfflineMachine, whyNoMachine } from "./offline-machine.ts";

const problem = whyNoMachine();
const dataDir = temporaryDirectory("real-nodes");
/** Folders of the host, each with one file. The first is shared with the nodes. */
const [shared, unshared] = [temporaryDirectory("shared"), temporaryDirectory("unshared")];
const belowVarLib = `/var/lib/keelson-e2e-${process.pid}`;
const belowOpt = `/opt/keelson-e2e-${process.pid}`;
const hostFolders = [shared, unshared, belowVarLib, belowOpt];
let machine: OfflineMachine;
let cluster: LocalCluster;

beforeAll(async () => {
  if (problem !== undefined) return void process.stderr.write(`real nodes are not tried: ${problem}\n`);
  for (const folder of hostFolders) {
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, "of-host"), "");
  }
  machine = createOfflineMachine(`keelson-e2e-${process.pid}`);
  cluster = await startLocalCluster(
    [...smallControlPlane, "--nodes=2", "--runtime=containerd", `--share-path=${shared}`],
    dataDir,
    machine.enter,
  );
});

afterAll(async () => {
  await cluster?.down();
  machine?.remove();
  for (const folder of [dataDir, ...hostFolders]) rmSync(folder, { recursive: true, force: true });
});

async function kubectl(...args: string[]): Promise<string> {
  const { code, out, err } = await cluster.kubectl(...args);
  expect(code, err).toBe(0);
  return out;
}

async function keelson(...args: string[]): Promise<void> {
  const { code, err } = await cluster.run(process.execPath, [cliMain, ...args, "--data-dir", dataDir]);
  expect(code, err).toBe(0);
}

function phaseOf(pod: string): Promise<string> {
  return kubectl("get", "pod", pod, "-o", "jsonpath={.status.phase}");
}

const gracefulEnd = "preStop\nended\n";

/** What a GET from the machine itself brings. */
async function get(url: string): Promise<string | undefined> {
  const { code, out } = await cluster.run("curl", ["--silent", "--fail", "--max-time", "2", url]);
  return code === 0 ? out.trim() : undefined;
}

/** Starts a container that notes its start, its preStop hook, and its end 3 s after SIGTERM, in a volume on the node's disk. */
async function startSignalRecorder(nodeName: string): Promise<void> {
  const script =
    'trap "sleep 3; echo ended >>/record/signals; exit" TERM; echo started >>/record/signals; sleep 600 & wait';
  const volumeMounts = [{ name: "record", mountPath: "/record" }];
  const lifecycle = { preStop: { exec: { command: ["sh", "-c", "echo preStop >>/record/signals"] } } };
  const containers = [
    { name: "main", image: cluster.report.sample?.image, command: ["sh", "-c", script], lifecycle, volumeMounts },
  ];
  const spec = { nodeName, containers, volumes: [{ name: "record", emptyDir: {} }] };
  const { code, err } = await cluster.kubectlApply(
    JSON.stringify({ apiVersion: "v1", kind: "Pod", metadata: { name: `recorder-${nodeName}` }, spec }),
  );
  expect(code, err).toBe(0);
  await eventually(`the recorder on ${nodeName}`, async () => recordOf(nodeName) === "started\n");
}

function recordOf(nodeName: string): string {
  const files = globSync(join(dataDir, "data", nodeName, "var/lib/kubelet/pods/*/volumes/*/record/signals"));
  return files.map((file) => readFileSync(file, "utf8")).join("");
}

describe.skipIf(problem !== undefined)("real nodes", () => {
  test("three replicas answer through a node port, each with its own name", async () => {
    const { sample, nodes } = cluster.report;
    await kubectl("create", "deployment", "web", `--image=${sample?.image}`, "--replicas=3");
    await kubectl("rollout", "status", "deployment/web", "--timeout=60s");
    await kubectl("create", "service", "nodeport", "web", `--tcp=80:${sample?.port}`, "--node-port=30080");
    const names = (await kubectl("get", "pods", "-l", "app=web", "-o", "jsonpath={.items[*].metadata.name}")).split(
      " ",
    );
    const seen = new Set<string>();
    await eventually("every replica to answer", async () => {
      const answer = await get(`http://${nodes[0]?.address}:30080`);
      if (answer !== undefined) seen.add(answer);
      return names.every((name) => seen.has(name));
    });
    expect([...seen].sort()).toEqual(names.sort());
  });

  test("a LoadBalancer Service gets an address that the host can reach", async () => {
    await kubectl("expose", "deployment", "web", "--name=outside", "--type=LoadBalancer", "--port=80");
    const answer = await eventually("an answer on its address", async () => {
      const address = await kubectl("get", "service", "outside", "-o", "jsonpath={.status.loadBalancer.ingress[0].ip}");
      return address !== "" && get(`http://${address}`);
    });
    expect(answer).toMatch(/^web-/);
  });

  test("what runs on a node outlives its kubelet", async () => {
    const before = await kubectl("get", "pods", "-l", "app=web", "-o", "jsonpath={.items[*].status.containerStatuses}");
    await cluster.killHard("node-1");
    await eventually("the kubelet to be back", async () => (await cluster.process("node-1")).ready);
    const after = await kubectl("get", "pods", "-l", "app=web", "-o", "jsonpath={.items[*].status.containerStatuses}");
    expect(after).toBe(before);
  });

  test("a container gets more while it runs, and what the kernel says follows", async () => {
    const containers = (cpu: string) => [
      { name: "main", image: cluster.report.sample?.image, resources: { requests: { cpu: "50m" }, limits: { cpu } } },
    ];
    const pod = (cpu: string) => ({
      apiVersion: "v1",
      kind: "Pod",
      metadata: { name: "growing", namespace: "default" },
      spec: { containers: containers(cpu) },
    });
    const { code, err } = await cluster.kubectlApply(JSON.stringify(pod("100m")));
    expect(code, err).toBe(0);
    await kubectl("wait", "--for=condition=Ready", "pod/growing", "--timeout=60s");
    const file = join(dataDir, "growing.json");
    writeFileSync(file, JSON.stringify(pod("300m")));
    await kubectl("replace", "--raw", "/api/v1/namespaces/default/pods/growing/resize", "-f", file);
    const shown =
      "jsonpath={.status.containerStatuses[0].resources.limits.cpu} {.status.containerStatuses[0].restartCount}";
    await eventually("the new limit", async () => (await kubectl("get", "pod", "growing", "-o", shown)) === "300m 0");
    const limitFiles = "cat /sys/fs/cgroup/cpu.max || cat /sys/fs/cgroup/cpu/cpu.cfs_quota_us";
    expect(await kubectl("exec", "growing", "--", "sh", "-c", limitFiles)).toMatch(/^30000\b/);
  });

  test("the kubelet answers those who may use its node", async () => {
    const file = join(dataDir, "token.json");
    writeFileSync(file, JSON.stringify({ apiVersion: "authentication.k8s.io/v1", kind: "TokenRequest", spec: {} }));
    const ask = async (account: string): Promise<string> => {
      const path = `/api/v1/namespaces/default/serviceaccounts/${account}/token`;
      const { status } = JSON.parse(await kubectl("create", "--raw", path, "-f", file)) as {
        readonly status: { readonly token: string };
      };
      const header = `Authorization: Bearer ${status.token}`;
      return await statusOf("--header", header);
    };
    const statusOf = async (...words: string[]): Promise<string> => {
      const url = `https://${cluster.report.nodes[0]?.address}:10250/pods`;
      const how = ["--silent", "--insecure", "--output", "/dev/null", "--write-out", "%{http_code}"];
      return (await cluster.run("curl", [...how, ...words, url])).out;
    };
    await kubectl("create", "serviceaccount", "operator");
    const role = "--clusterrole=system:kubelet-api-admin";
    await kubectl("create", "clusterrolebinding", "operator", role, "--serviceaccount=default:operator");
    expect([await statusOf(), await ask("default"), await ask("operator")]).toEqual(["401", "403", "200"]);
  });

  test("what a hostPath pod writes and deletes reaches the host only in a shared path", async () => {
    const volumes = [...hostFolders, "/"].map((path, i) => ({ name: `v${i}`, hostPath: { path } }));
    const volumeMounts = volumes.map(({ name }) => ({ name, mountPath: `/volumes/${name}` }));
    const places = `/volumes/v[0-3] /volumes/v4${unshared}`;
    const script = `for place in ${places}; do rm -f $place/of-host; touch $place/of-pod; done; touch /volumes/v4/var/log/of-pod`;
    const container = {
      name: "main",
      image: cluster.report.sample?.image,
      command: ["sh", "-ec", script],
      volumeMounts,
    };
    const spec = { nodeName: "node-1", restartPolicy: "Never", containers: [container], volumes };
    await cluster.kubectlApply(JSON.stringify({ apiVersion: "v1", kind: "Pod", metadata: { name: "writer" }, spec }));
    await eventually("the writer to end", async () => (await phaseOf("writer")) === "Succeeded");
    expect(hostFolders.map((folder) => readdirSync(folder).join())).toEqual([
      "of-pod",
      "of-host",
      "of-host",
      "of-host",
    ]);
    const isOnDisk = (node: string): boolean => existsSync(join(dataDir, "data", node, belowVarLib, "of-pod"));
    expect([isOnDisk("node-1"), isOnDisk("node-2")]).toEqual([true, false]);
    const logs = await kubectl("get", "--raw", "/api/v1/nodes/node-1/proxy/logs/");
    expect(Array.from(logs.matchAll(/href="(.*?)"/g), ([, name]) => name)).toEqual(["containers/", "of-pod", "pods/"]);
  });

  test("`node stop --force` is a power cut: neither containers nor the kubelet get SIGTERM", async () => {
    await startSignalRecorder("node-1");
    await startSignalRecorder("node-2");
    await keelson("node", "stop", "--force", "node-2");
    expect(recordOf("node-2")).toBe("started\n");
    expect(await cluster.process("node-2")).toMatchObject({ alive: false, stopped: true, lastExit: "signal SIGKILL" });
  });

  test("`node stop` gives pods their hooks and grace periods, and they run again with the node", async () => {
    await keelson("node", "stop", "node-1");
    expect(recordOf("node-1")).toBe(`started\n${gracefulEnd}`);
    await keelson("node", "start", "node-1");
    await eventually("the pod's second start", async () => recordOf("node-1") === `started\n${gracefulEnd}started\n`);
    expect([await phaseOf("recorder-node-1"), await phaseOf("writer")]).toEqual(["Running", "Succeeded"]);
  });

  test("`down` does so too, and leaves no process, link or mount", async () => {
    await keelson("down");
    expect(recordOf("node-1")).toBe(`started\n${gracefulEnd}`.repeat(2));
    expect(processesOf(dataDir)).toEqual([]);
    expect(machine.links()).toEqual([]);
    const { token } = JSON.parse(readFileSync(join(dataDir, "cluster.json"), "utf8")) as { readonly token: string };
    const mounts = readFileSync("/proc/mounts", "utf8").split("\n");
    expect(mounts.filter((line) => line.includes(dataDir) || line.includes(token))).toEqual([]);
  });
});
