// The experiments that people learn Kubernetes with, on real nodes: containers and nodes are killed, nodes come and go,
// the control plane stands still, rollouts go wrong. Takes minutes: `npm run e2e -- nodes` runs it, `npm test` does not.
// E20, the trace of one request, is ../trace.test.ts, and E2 with a redundant control plane is ../failover.test.ts.
import { readFileSync, rmSync } from "node:fs";
import type { Node } from "@keelson/api";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import {
  cliMain,
  eventually,
  type LocalCluster,
  onPath,
  type Ran,
  startLocalCluster,
  temporaryDirectory,
} from "../local-cluster.ts";
import { createOfflineMachine, type OfflineMachine, whyNoMachine } from "../offline-machine.ts";

const problem = whyNoMachine();
const dataDir = temporaryDirectory("experiments");
let machine: OfflineMachine;
let cluster: LocalCluster;
/** The list of nodes while there was no pod network and no third node. */
let first: { readonly metadata: { readonly resourceVersion: string }; readonly items: readonly Node[] };
/** Replaced pods of a lost node after this many seconds, where upstream's default is 300. */
const patienceSeconds = 5;

beforeAll(async () => {
  if (problem !== undefined) return;
  machine = createOfflineMachine(`keelson-exp-${process.pid}`);
  const small = [
    "--store-members=1",
    "--apiservers=1",
    "--schedulers=1",
    "--controller-managers=1",
    "--nats-servers=1",
  ];
  const extra = [
    `apiserver.default-not-ready-toleration-seconds=${patienceSeconds}`,
    `apiserver.default-unreachable-toleration-seconds=${patienceSeconds}`,
    "controller-manager.node-monitor-grace-period=30s",
    "kubelet.read-only-port=10255",
  ];
  const flags = [...small, "--runtime=containerd", `--extra-args=${extra.join()}`];
  cluster = await startLocalCluster([...flags, "--nodes=2", "--disable=pod-network"], dataDir, machine.enter);
  await eventually("two nodes", async () => {
    first = JSON.parse(await kubectl("get", "--raw=/api/v1/nodes")) as typeof first;
    return first.items.length === 2;
  });
  await cluster.down();
  cluster = await startLocalCluster([...flags, "--nodes=3", "--disable="], dataDir, machine.enter);
  await apply(hello(2));
  await kubectl("rollout", "status", "deployment/hello", "--timeout=60s");
});

afterAll(async () => {
  await cluster?.down();
  machine?.remove();
  rmSync(dataDir, { recursive: true, force: true });
});

async function kubectl(...args: string[]): Promise<string> {
  const { code, out, err } = await cluster.kubectl(...args);
  if (code !== 0) throw new Error(`kubectl ${args.join(" ")}: ${err}`);
  return out.trim();
}

async function apply(manifest: string): Promise<void> {
  const { code, err } = await cluster.kubectlApply(manifest);
  if (code !== 0) throw new Error(err);
}

/** A command on a node; `ctr` is containerd's own client. */
async function onNode(name: string, ...command: string[]): Promise<string> {
  const enter = cluster.report.nodes.find((node) => node.name === name)?.enter ?? [];
  const [program = "", ...words] = enter;
  return (await cluster.run(program, [...words, ...command])).out;
}

async function get(node: number, path = "/"): Promise<string> {
  const address = cluster.report.nodes[node - 1]?.address;
  const url = `http://${address}${path}`;
  return (await cluster.run("curl", ["--silent", "--max-time", "2", url])).out.trim();
}

function hello(replicas: number): string {
  const image = cluster.report.sample?.image;
  return `
apiVersion: apps/v1
kind: Deployment
metadata: {name: hello}
spec:
  replicas: ${replicas}
  selector: {matchLabels: {app: hello}}
  template:
    metadata: {labels: {app: hello}}
    spec:
      terminationGracePeriodSeconds: 1
      containers: [{name: web, image: "${image}"}]
---
apiVersion: v1
kind: Service
metadata: {name: hello}
spec: {selector: {app: hello}, ports: [{port: 80}]}
`;
}

const podNames = async (selector = "app=hello"): Promise<string[]> =>
  (await kubectl("get", "pods", "-l", selector, "-o", "jsonpath={.items[*].metadata.name}")).split(" ");

const readyOf = ({ status }: Node): string | undefined =>
  status?.conditions?.find(({ type }) => type === "Ready")?.status;

describe.skipIf(problem !== undefined)("experiments", () => {
  test("E3, E4: nodes are NotReady until they have a pod network, and a watch sees each become Ready", async () => {
    expect(first.items.map(readyOf)).toEqual(["False", "False"]);
    const watch = `/api/v1/nodes?watch=true&timeoutSeconds=3&resourceVersion=${first.metadata.resourceVersion}`;
    const events = (await kubectl("get", `--raw=${watch}`))
      .split("\n")
      .map((line) => JSON.parse(line) as { type: string; object: Node });
    const of = (name: string): typeof events => events.filter(({ object }) => object.metadata.name === name);
    expect(of("node-3")[0]?.type).toBe("ADDED");
    for (const name of ["node-1", "node-2", "node-3"])
      expect(
        of(name)
          .map(({ object }) => readyOf(object))
          .at(-1),
      ).toBe("True");
  });

  test("E5, E6: an ingress without routes says 404, then every node answers for the app", async () => {
    expect(await get(1)).toContain("404 page not found");
    await kubectl("create", "ingress", "hello", "--rule=/*=hello:80");
    const pods = await podNames();
    for (const node of [1, 2, 3])
      expect(pods).toContain(
        await eventually(`node ${node} to answer`, async () => {
          const answer = await get(node);
          return pods.includes(answer) && answer;
        }),
      );
  });

  test("E7, E8: etcdctl shows the pods in the store, and watches them change", async () => {
    const [pod = ""] = await podNames();
    const got = await cluster.etcdctl("get", `/registry/pods/default/${pod}`, "-w", "json");
    const { header, kvs } = JSON.parse(got.out) as { header: { revision: number }; kvs: { value: string }[] };
    expect(JSON.parse(atob(kvs[0]?.value ?? ""))).toMatchObject({ kind: "Pod", metadata: { name: pod } });
    for (const replicas of [3, 2]) {
      await kubectl("scale", "deployment/hello", `--replicas=${replicas}`);
      await kubectl("rollout", "status", "deployment/hello", "--timeout=60s");
    }
    await eventually("two pods", async () => (await podNames()).length === 2);
    const watch = ["watch", "--prefix", "/registry/pods/default/", `--rev=${header.revision + 1}`, "-w", "json"];
    const { out } = await cluster.run("timeout", [
      "10",
      process.execPath,
      cliMain,
      "etcdctl",
      "--data-dir",
      dataDir,
      ...watch,
    ]);
    for (const part of ['"cluster_id":', '"raft_term":', '"version":1,', '"type":1']) expect(out).toContain(part);
  });

  test("E9, E10: curl tours the API through kubectl proxy, and OpenAPI names the log endpoint", async () => {
    const curl = "curl --silent --retry 30 --retry-connrefused --retry-delay 1 http://127.0.0.1:8888";
    const paths = ["/", "/api/v1/pods", "/api/v1/nodes/node-1", "/openapi/v2"];
    const tour = paths.map((path, index) => `${curl}${path} >${dataDir}/tour-${index}`).join("; ");
    await cluster.run("sh", [
      "-c",
      `kubectl --kubeconfig ${cluster.report.kubeconfig} proxy --port=8888 & ${tour}; kill $!`,
    ]);
    expect(
      paths.map((_, index): unknown => JSON.parse(readFileSync(`${dataDir}/tour-${index}`, "utf8"))),
    ).toMatchObject([
      { paths: expect.arrayContaining(["/api", "/apis", "/apis/admissionregistration.k8s.io/v1"]) },
      { kind: "PodList" },
      { kind: "Node" },
      { paths: { "/api/v1/namespaces/{namespace}/pods/{name}/log": {} } },
    ]);
  });

  test("the kubelet describes its machine at /spec", async () => {
    const cpus = await kubectl("get", "node", "node-1", "-o", "jsonpath={.status.capacity.cpu}");
    const spec: unknown = JSON.parse(await kubectl("get", "--raw=/api/v1/nodes/node-1/proxy/spec"));
    expect(spec).toMatchObject({ num_cores: Number(cpus) });
    const readOnly = await cluster.run("curl", ["--silent", `http://${cluster.report.nodes[0]?.address}:10255/spec`]);
    expect(JSON.parse(readOnly.out)).toEqual(spec);
  });

  test.skipIf(!onPath("crictl"))(
    "E11: crictl lists a pod's container, shows its log and stops it (needs crictl)",
    async () => {
      const overrides = `--overrides=${JSON.stringify({ apiVersion: "v1", spec: { nodeName: "node-1" } })}`;
      const command = ["--command", "--", "sh", "-c", "echo hi; trap exit TERM; sleep 600 & wait"];
      await kubectl("run", "solo", `--image=${cluster.report.sample?.image}`, overrides, ...command);
      await kubectl("wait", "--for=condition=Ready", "pod/solo", "--timeout=60s");
      const crictl = async (...words: string[]): Promise<string> =>
        (await cli("crictl", "node-1", ...words)).out.trim();
      expect(await crictl("ps")).toMatch(/Running +solo +0 .* solo +default/);
      const id = await crictl("ps", "--quiet", "--name=solo");
      expect(await crictl("logs", id)).toBe("hi");
      await crictl("stop", id);
      const restarts = "jsonpath={.status.containerStatuses[0].restartCount}";
      await eventually("a restart", async () => (await kubectl("get", "pod", "solo", "-o", restarts)) === "1");
      await kubectl("delete", "pod", "solo", "--grace-period=1");
    },
  );

  test("the log of a job that is deleted as it ends is stored", async () => {
    // The pause lets containerd 1.6 read the burst, whose end it may otherwise drop at the exit.
    const script = "seq 3000; head -c 40000 /dev/zero | tr '\\0' x; sleep 1; echo";
    const containers = [{ name: "c", image: cluster.report.sample?.image, command: ["sh", "-c", script] }];
    const spec = { ttlSecondsAfterFinished: 0, template: { spec: { restartPolicy: "Never", containers } } };
    await apply(JSON.stringify({ apiVersion: "batch/v1", kind: "Job", metadata: { name: "brief" }, spec }));
    await eventually("its deletion", async () => (await kubectl("get", "jobs", "-o", "name")) === "");
    const lines = async (): Promise<string[]> =>
      (await cli("logs", "job/brief")).out
        .trim()
        .split("\n")
        .map((line) => line.split(" ")[1] ?? "");
    const written = [...Array.from({ length: 3000 }, (_, i) => String(i + 1)), "x".repeat(40_000)];
    await expect.poll(lines, { timeout: 60_000 }).toEqual(written);
  });

  test("E11: a container that is stopped behind the kubelet's back starts again", async () => {
    const [pod = ""] = await podNames();
    const status = "jsonpath={.spec.nodeName} {.status.containerStatuses[0].containerID}";
    const [node = "", id = ""] = (await kubectl("get", "pod", pod, "-o", status)).split(" ");
    await onNode(node, "ctr", "-n", "k8s.io", "task", "kill", "-s", "9", id.replace("containerd://", ""));
    const restarts = "jsonpath={.status.containerStatuses[0].restartCount}";
    await eventually("a restart", async () => (await kubectl("get", "pod", pod, "-o", restarts)) !== "0");
    expect(await kubectl("get", "pod", pod, "-o", restarts)).toBe("1");
  });

  test("E12: a pod whose sandbox is killed gets another, and an event says so", async () => {
    const [, pod = ""] = await podNames();
    const node = await kubectl("get", "pod", pod, "-o", "jsonpath={.spec.nodeName}");
    const uid = await kubectl("get", "pod", pod, "-o", "jsonpath={.metadata.uid}");
    const filter = `labels."io.kubernetes.pod.uid"==${uid},labels."io.cri-containerd.kind"==sandbox`;
    const sandbox = (await onNode(node, "ctr", "-n", "k8s.io", "containers", "ls", "-q", filter)).trim();
    await onNode(node, "ctr", "-n", "k8s.io", "task", "kill", "-s", "9", sandbox);
    await eventually("the event", async () => (await kubectl("get", "events")).includes("SandboxChanged"));
    const met = await kubectl("wait", "--for=condition=Ready", `pod/${pod}`, "--timeout=60s");
    expect(met).toContain("condition met");
  });

  test("E14: the app answers while the control plane stands still", async () => {
    await cluster.run(process.execPath, [cliMain, "pause", "apiserver-1", "--data-dir", dataDir]);
    const pods = ["", ""].map(() => get(2));
    const answers = await Promise.all(pods);
    await cluster.run(process.execPath, [cliMain, "resume", "apiserver-1", "--data-dir", dataDir]);
    expect(answers.every((answer) => answer.startsWith("hello-"))).toBe(true);
  });

  test("E2: without its only control plane the API is gone, and the app is not", async () => {
    for (const name of ["apiserver-1", "store-1"]) await cli("stop", name);
    const [api, answer] = [await cluster.kubectl("get", "pods", "--request-timeout=2s"), await get(2)];
    for (const name of ["store-1", "apiserver-1"]) await cli("start", name);
    expect([api.code, answer]).toEqual([1, expect.stringMatching(/^hello-/)]);
    await eventually("the API", async () => (await cluster.kubectl("get", "pods")).code === 0, 90_000);
  });

  test("E1: the pod of a frozen kubelet stays Terminating, and its replacement answers", async () => {
    const before = await podNames();
    const [pod = ""] = before;
    const node = await kubectl("get", "pod", pod, "-o", "jsonpath={.spec.nodeName}");
    await cli("pause", node);
    try {
      await eventually("the eviction", async () => (await kubectl("get", "pod", pod)).includes("Terminating"), 120_000);
      await eventually(
        "an answer of the new pod",
        async () => {
          const answer = await get(node === "node-1" ? 2 : 1);
          return answer.startsWith("hello-") && !before.includes(answer);
        },
        60_000,
      );
      expect(await kubectl("get", "pod", pod)).toContain("Terminating");
    } finally {
      await cli("resume", node);
    }
    await kubectl("wait", "--for=condition=Ready", `node/${node}`, "--timeout=60s");
    await eventually("the old pod to go", async () => !(await podNames()).includes(pod), 60_000);
  });

  test("E13, E17: pods of a node that is switched off move; nothing moves back by itself", async () => {
    const [pod = ""] = await podNames();
    const node = await kubectl("get", "pod", pod, "-o", "jsonpath={.spec.nodeName}");
    await nodeCommand("stop", node);
    const ready = 'jsonpath={.status.conditions[?(@.type=="Ready")].status}';
    await eventually(
      "the node to be missed",
      async () => (await kubectl("get", "node", node, "-o", ready)) !== "True",
      90_000,
    );
    const where = 'jsonpath={.items[?(@.status.phase=="Running")].spec.nodeName}';
    const places = async (): Promise<string[]> =>
      (await kubectl("get", "pods", "-l", "app=hello", "--field-selector=status.phase=Running", "-o", where)).split(
        " ",
      );
    await eventually(
      "a replacement elsewhere",
      async () => {
        const names = (await places()).filter((name) => name !== node);
        return names.length >= 2;
      },
      90_000,
    );
    await nodeCommand("start", node);
    await kubectl("wait", "--for=condition=Ready", `node/${node}`, "--timeout=60s");
    await kubectl("rollout", "status", "deployment/hello", "--timeout=60s");
    expect((await podNames()).length).toBeGreaterThanOrEqual(2);
  });

  test("E18: a rollout with a wrong image stands still, serves on, and is undone", async () => {
    await kubectl("set", "image", "deployment/hello", "web=registry.example/typo:1");
    await eventually("the reason", async () => /ErrImagePull|ImagePullBackOff/.test(await kubectl("get", "pods")));
    expect(await get(3)).toMatch(/^hello-/);
    await kubectl("rollout", "undo", "deployment/hello");
    await kubectl("rollout", "status", "deployment/hello", "--timeout=60s");
  });

  test("E19: init containers wait for Services by name", async () => {
    const image = cluster.report.sample?.image;
    const wait = (name: string): string =>
      `{name: ${name}, image: "${image}", command: [sh, -c, "until nslookup ${name}.default.svc.cluster.local; do sleep 1; done"]}`;
    await apply(`
apiVersion: v1
kind: Pod
metadata: {name: myapp, labels: {app: myapp}}
spec:
  initContainers: [${wait("myservice")}, ${wait("mydb")}]
  containers: [{name: c, image: "${image}"}]
`);
    await eventually("the first wait", async () => (await kubectl("get", "pod", "myapp")).includes("Init:0/2"));
    await kubectl("create", "service", "clusterip", "myservice", "--tcp=80");
    await eventually("the second wait", async () => (await kubectl("get", "pod", "myapp")).includes("Init:1/2"));
    await kubectl("create", "service", "clusterip", "mydb", "--tcp=80");
    const met = await kubectl("wait", "--for=condition=Ready", "pod/myapp", "--timeout=60s");
    expect(met).toContain("condition met");
  });

  test("E15, E16: without nodes the app is gone, and new pods wait", async () => {
    for (const node of ["node-1", "node-2", "node-3"]) await nodeCommand("stop", node);
    expect(await get(1)).toBe("");
    await kubectl("scale", "deployment/hello", "--replicas=5");
    await eventually("pods that wait", async () => (await kubectl("get", "pods")).includes("Pending"));
    for (const node of ["node-1", "node-2", "node-3"]) await nodeCommand("start", node);
    await kubectl("rollout", "status", "deployment/hello", "--timeout=120s");
  });
});

async function nodeCommand(action: "start" | "stop", node: string): Promise<void> {
  const force = action === "stop" ? ["--force"] : [];
  const ran = await cluster.run(process.execPath, [cliMain, "node", action, ...force, node, "--data-dir", dataDir]);
  if (ran.code !== 0) throw new Error(ran.err);
}

function cli(command: string, ...words: string[]): Promise<Ran> {
  return cluster.run(process.execPath, [cliMain, command, "--data-dir", dataDir, ...words]);
}
