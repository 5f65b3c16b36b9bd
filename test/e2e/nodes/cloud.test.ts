// Proves that the local cloud provider initializes nodes, serves a LoadBalancer Service and removes a destroyed
// machine's Node, and that a program built on k8s.io/cloud-provider (test/fixtures/cloud-provider) can then take its place.
import { type ChildProcess, spawn } from "node:child_process";
import { openSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Node } from "@keelson/api";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import {
  cliMain,
  eventually,
  type LocalCluster,
  onPath,
  runCommand,
  smallControlPlane,
  startLocalCluster,
  temporaryDirectory,
} from "../local-cluster.ts";
import { createOfflineMachine, type OfflineMachine, whyNoMachine } from "../offline-machine.ts";

const problem = whyNoMachine();
const dataDir = temporaryDirectory("cloud");
const waitMs = 180_000;
let machine: OfflineMachine;
let cluster: LocalCluster;
let other: ChildProcess | undefined;

beforeAll(async () => {
  if (problem !== undefined) return;
  machine = createOfflineMachine(`keelson-cloud-${process.pid}`);
  const flags = [...smallControlPlane, "--nodes=2", "--runtime=containerd", "--cloud-provider=local"];
  cluster = await startLocalCluster(flags, dataDir, machine.enter);
}, 400_000);

afterAll(async () => {
  other?.kill("SIGKILL");
  await cluster?.down();
  machine?.remove();
  rmSync(dataDir, { recursive: true, force: true });
});

async function kubectl(...args: string[]): Promise<string> {
  const { code, out, err } = await cluster.kubectl(...args);
  if (code !== 0) throw new Error(`kubectl ${args.join(" ")}: ${err}`);
  return out;
}

async function keelson(...args: string[]): Promise<void> {
  const { code, err } = await cluster.run(process.execPath, [cliMain, ...args, "--data-dir", dataDir]);
  expect(code, err).toBe(0);
}

function untilNode(name: string, holds: (node: Node) => boolean): Promise<Node> {
  const probe = async (): Promise<Node | false> => {
    const node = JSON.parse(await kubectl("get", "node", name, "-o", "json")) as Node;
    return holds(node) && node;
  };
  return eventually(`Node ${name}`, probe, waitMs);
}

const untilGone = (name: string): Promise<string> => kubectl("wait", "--for=delete", name, "--timeout=180s");
const hasTaint = (node: Node, name: string): boolean =>
  node.spec?.taints?.some(({ key }) => key === `node.cloudprovider.kubernetes.io/${name}`) === true;
const addressOf = (service: string): Promise<string> =>
  eventually(
    "an address",
    async () =>
      (await kubectl("get", "service", service, "-o", "jsonpath={.status.loadBalancer.ingress[0].ip}")) || false,
    waitMs,
  );

describe.skipIf(problem !== undefined)(`cloud providers (${problem ?? "skipped without root"})`, () => {
  test("the local provider", { timeout: 600_000 }, async () => {
    const node = await untilNode("node-2", (one) => !hasTaint(one, "uninitialized"));
    expect(node.spec?.providerID).toMatch(/^keelson-local:\/\/.+\/node-2$/);
    const overrides = '--overrides={"spec":{"nodeName":"node-1"}}';
    await eventually(
      "a pod",
      () => kubectl("run", "web", `--image=${cluster.report.sample?.image}`, overrides),
      waitMs,
    );
    await kubectl("expose", "pod", "web", "--type=LoadBalancer", "--port=80");
    expect(await addressOf("web")).toBe("172.30.0.220");
    const curl = ["-sf", "--noproxy", "*", "-m", "2", "http://172.30.0.220/"];
    await eventually("a response", async () => (await cluster.run("curl", curl)).code === 0, waitMs);
    await kubectl("delete", "service", "web", "--timeout=120s");
    const routes = async (): Promise<string> => (await cluster.run("ip", ["route"])).out;
    expect(await routes()).toContain("10.244.2.0/24");
    await keelson("node", "destroy", "--yes", "node-2");
    await untilGone("node/node-2");
    await eventually("the route to go", async () => !(await routes()).includes("10.244.2.0/24"), waitMs);
  });

  test.skipIf(!onPath("go"))(
    "a program built on k8s.io/cloud-provider (needs Go)",
    { timeout: 1_200_000 },
    async () => {
      const [program, cloud] = [join(dataDir, "fake-cloud"), join(dataDir, "fake-cloud.json")];
      const source = join(import.meta.dirname, "../../fixtures/cloud-provider");
      const built = await runCommand("go", ["build", "-C", source, "-o", program, "."], { CGO_ENABLED: "0" });
      expect(built.code, built.err).toBe(0);
      const setSecond = (second: object | undefined): void => {
        const machines = { "node-1": { address: "172.30.0.11" }, "node-2": second };
        writeFileSync(cloud, JSON.stringify({ machines, loadBalancer: "192.0.2.80" }));
      };
      setSecond({ address: "172.30.0.12" });
      await keelson("stop", "cloud-controller-manager-1");
      await keelson("node", "start", "node-2");
      await untilNode("node-2", (one) => hasTaint(one, "uninitialized"));
      const [enter = "", ...words] = machine.enter;
      const flags = [
        `--kubeconfig=${cluster.report.kubeconfig}`,
        "--cloud-provider=fake",
        `--cloud-config=${cloud}`,
        "--secure-port=0",
      ];
      const routeFlags = ["--allocate-node-cidrs", "--configure-cloud-routes", "--cluster-cidr=10.244.0.0/16"];
      const log = openSync(join(dataDir, "logs/fake-cloud.log"), "w");
      other = spawn(enter, [...words, program, ...flags, ...routeFlags], { stdio: ["ignore", log, log] });

      const hasName = (one: Node): boolean => JSON.stringify(one.status?.addresses).includes("node-2.fake.test");
      const node = await untilNode("node-2", (one) => !hasTaint(one, "uninitialized") && hasName(one));
      expect([node.spec?.providerID, node.metadata.labels?.["topology.kubernetes.io/zone"]]).toEqual([
        "fake://node-2",
        "fake-a",
      ]);
      // A kubelet writes its status when it starts, and must leave the cloud's addresses as they are.
      await keelson("stop", "node-2");
      await kubectl(
        "patch",
        "node",
        "node-2",
        "--subresource=status",
        "-p",
        '{"status":{"nodeInfo":{"osImage":"stale"}}}',
      );
      await keelson("start", "node-2");
      expect(hasName(await untilNode("node-2", (one) => one.status?.nodeInfo?.osImage !== "stale"))).toBe(true);
      await kubectl("expose", "pod", "web", "--type=LoadBalancer", "--port=80");
      expect(await addressOf("web")).toBe("192.0.2.80");
      await kubectl("delete", "service", "web", "--timeout=120s");

      setSecond({ address: "172.30.0.12", off: true });
      await keelson("node", "stop", "--force", "node-2");
      await untilNode("node-2", (one) => hasTaint(one, "shutdown"));
      setSecond(undefined);
      await untilGone("node/node-2");
    },
  );
});
