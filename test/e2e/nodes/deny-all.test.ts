// Proves that pods under a deny-all policy are closed from their first packet, also after their node has rebooted. Each
// pod's first command connects to a server outside the cluster, and a flood of connections greets each new address.
import { type ChildProcess, spawn } from "node:child_process";
import { rmSync } from "node:fs";
import { createInterface } from "node:readline";
import type { Pod } from "@keelson/api";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import {
  cliMain,
  eventually,
  type LocalCluster,
  smallControlPlane,
  startLocalCluster,
  temporaryDirectory,
} from "../local-cluster.ts";
import { createOfflineMachine, type OfflineMachine, whyNoMachine } from "../offline-machine.ts";

const problem = whyNoMachine();
const dataDir = temporaryDirectory("deny-all");
const [batches, batchSize] = [8, 25];
const port = 9_000;
const waitMs = 180_000;
let machine: OfflineMachine;
let cluster: LocalCluster;
let witness: ChildProcess;

beforeAll(async () => {
  if (problem !== undefined) return;
  machine = createOfflineMachine(`keelson-deny-${process.pid}`);
  cluster = await startLocalCluster(
    [...smallControlPlane, "--nodes=1", "--runtime=containerd"],
    dataDir,
    machine.enter,
  );
  // It sends to every address of the node's pod CIDR all the time, so it does not have to learn of a pod first.
  const flood = `
    const socket = require("node:dgram").createSocket("udp4").on("error", () => {});
    require("node:net").createServer((client) => client.on("error", () => {}).end()).listen(${port}, () => process.stdout.write("up\\n"));
    setInterval(() => { for (let i = 2; i < 255; i++) socket.send("x", ${port}, "10.244.1." + i, () => {}); }, 100);`;
  const [enter = "", ...words] = machine.enter;
  const child = spawn(enter, [...words, process.execPath, "-e", flood], { stdio: ["ignore", "pipe", "inherit"] });
  witness = child;
  await new Promise((resolve) => createInterface({ input: child.stdout }).once("line", resolve));
  for (const name of ["open", "closed"]) {
    await kubectl("create", "namespace", name);
    await eventually("the service account", () => kubectl("-n", name, "get", "serviceaccount", "default"));
  }
  const spec = { podSelector: {}, policyTypes: ["Ingress", "Egress"] };
  const metadata = { namespace: "closed", name: "deny-all" };
  await apply([{ apiVersion: "networking.k8s.io/v1", kind: "NetworkPolicy", metadata, spec }]);
  await eventually("the rules", async () => (await onNode("nft", "list", "ruleset")).includes("isolated/egress"));
}, 400_000);

afterAll(async () => {
  witness?.kill();
  await cluster?.down();
  machine?.remove();
  rmSync(dataDir, { recursive: true, force: true });
});

describe.skipIf(problem !== undefined)("a deny-all policy", { timeout: 1_800_000 }, () => {
  test("control: without it, the probe gets out and the flood gets in", async () => {
    expect(await runBatch("open", 0, 5)).toEqual(Array(5).fill("sent=yes received=yes"));
  });

  test(`lets no packet through while ${batches * batchSize} pods start`, async () => {
    for (let batch = 0; batch < batches; batch++) {
      expect(await runBatch("closed", batch)).toEqual(Array(batchSize).fill("sent=no received=no"));
      process.stdout.write(`${(batch + 1) * batchSize} pods were closed\n`);
    }
  });

  test("holds after a reboot, however late the pod network starts", async () => {
    await apply([probePod("closed", "survivor", "; sleep 3600")]);
    await eventually("the first run", () => kubectl("-n", "closed", "logs", "survivor"), waitMs);
    await keelson("node", "stop", "--force", "node-1");
    // Without an API server, the pod network cannot write its rules before it is stopped.
    await keelson("pause", "apiserver-1");
    await keelson("node", "start", "node-1");
    await keelson("stop", "network-1");
    await keelson("resume", "apiserver-1");
    const restarts = [
      "-n",
      "closed",
      "get",
      "pod",
      "survivor",
      "-o=jsonpath={.status.containerStatuses[0].restartCount}",
    ];
    const conditions = ["get", "node", "node-1", "-o=jsonpath={.status.conditions[*].message}"];
    await eventually(
      "the kubelet to report the missing network, or to start the pod",
      async () => /network not ready/i.test(await kubectl(...conditions)) || (await kubectl(...restarts)) !== "0",
      waitMs,
    );
    expect(await kubectl(...restarts)).toBe("0");
    await keelson("start", "network-1");
    await eventually("the second run", async () => (await kubectl(...restarts)) !== "0", waitMs);
    const result = await eventually(
      "its result",
      () => kubectl("-n", "closed", "logs", "survivor").then((log) => /^sent=.*/m.exec(log)?.[0]),
      waitMs,
    );
    expect(result).toBe("sent=no received=no");
  });
});

/** The kernel counts every UDP packet that has reached the pod since its interface was created. */
function probePod(namespace: string, name: string, afterwards = ""): object {
  const script = `sent=no; nc -w 2 172.30.0.1 ${port} </dev/null && sent=yes; sleep 1
    received=$(awk '/^Udp: [0-9]/ { print ($2 + $3 > 0) ? "yes" : "no" }' /proc/net/snmp)
    echo "sent=$sent received=$received" | tee /dev/termination-log${afterwards}`;
  const container = { name: "probe", image: cluster.report.sample?.image, command: ["sh", "-c", script] };
  const restartPolicy = afterwards === "" ? "Never" : "Always";
  const spec = { restartPolicy, terminationGracePeriodSeconds: 1, containers: [container] };
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { namespace, name, labels: { batch: name.replace(/-\d+$/, "") } },
    spec,
  };
}

async function runBatch(namespace: string, batch: number, size = batchSize): Promise<readonly string[]> {
  await apply(Array.from({ length: size }, (_, index) => probePod(namespace, `p-${batch}-${index}`)));
  const finished = async (): Promise<readonly string[] | undefined> => {
    const { items } = JSON.parse(
      await kubectl("get", "--raw", `/api/v1/namespaces/${namespace}/pods?labelSelector=batch=p-${batch}`),
    ) as {
      items: Pod[];
    };
    const results = items.flatMap(
      ({ status }) => status?.containerStatuses?.[0]?.state?.terminated?.message?.trim() ?? [],
    );
    if (results.length === size) return results;
    await new Promise((resolve) => setTimeout(resolve, 1_000));
    return undefined;
  };
  const results = await eventually(`batch ${batch}`, finished, waitMs);
  await kubectl("-n", namespace, "delete", "pods", `--selector=batch=p-${batch}`, "--wait=false");
  return results;
}

async function kubectl(...args: string[]): Promise<string> {
  const { code, out, err } = await cluster.kubectl(...args);
  if (code !== 0) throw new Error(`kubectl ${args.join(" ")}: ${err}`);
  return out.trim();
}

async function keelson(...args: string[]): Promise<void> {
  const { code, err } = await cluster.run(process.execPath, [cliMain, ...args, "--data-dir", dataDir]);
  if (code !== 0) throw new Error(`keelson ${args.join(" ")}: ${err}`);
}

async function apply(items: readonly object[]): Promise<void> {
  const { code, err } = await cluster.kubectlApply(JSON.stringify({ apiVersion: "v1", kind: "List", items }));
  if (code !== 0) throw new Error(err);
}

async function onNode(...command: string[]): Promise<string> {
  const [program = "", ...words] = cluster.report.nodes[0]?.enter ?? [];
  return (await cluster.run(program, [...words, ...command])).out;
}
