// Faults on nodes with real containers: their daemons crash or are partitioned, and pods misbehave.
import type { Pod } from "@keelson/api";
import type { NodesScenario, NodesStage } from "../contract.ts";

const untilPod = "until a new pod runs on the node";
const node = "node-1";
/** Longer than clients of the API wait for an answer. */
const awayMs = 60_000;

/** The first container's state, as `kubectl get pods` sums it up: `Running`, or the reason why it does not run. */
function stateOf(pod: Pod | undefined): string | undefined {
  const status = pod?.status?.containerStatuses?.[0];
  const { running, waiting, terminated } = status?.state ?? {};
  return running === undefined ? (waiting?.reason ?? terminated?.reason) : "Running";
}

async function newPodRuns({ cluster, soon }: NodesStage, name = "new"): Promise<void> {
  await cluster.create(name, node);
  await soon("a new pod runs", async () => stateOf(await cluster.pod(name)) === "Running");
}

/** A pod whose container never runs for long tells why. */
function says(reason: string, container: (stage: NodesStage) => Parameters<NodesStage["cluster"]["create"]>[2]) {
  return async (stage: NodesStage): Promise<void> => {
    const { cluster, soon } = stage;
    await stage.fault("the pod is created", () => cluster.create("faulty", node, container(stage)));
    await soon(reason, async () => stateOf(await cluster.pod("faulty")) === reason);
    await newPodRuns(stage);
  };
}

/** The steady pod must keep responding while the process that started it is down. */
async function away(stage: NodesStage, process: string, forMs: number): Promise<void> {
  const { cluster, sleep, violation } = stage;
  const steady = `steady-${node}`;
  const address = await cluster.addressOf(steady);
  await stage.fault(`${process} stops`, () => cluster.act("stop", process));
  await sleep(forMs);
  if ((await cluster.answerAt(address)) !== steady) violation("bystanders", `${steady} does not answer meanwhile`);
  await stage.heal(`${process} starts`, () => cluster.act("start", process));
}

async function sandboxKilled(stage: NodesStage): Promise<void> {
  const { cluster, soon } = stage;
  await newPodRuns(stage, "victim");
  const uid = (await cluster.pod("victim"))?.metadata.uid;
  const filter = `labels."io.kubernetes.pod.uid"==${uid},labels."io.cri-containerd.kind"==sandbox`;
  const sandboxes = (): Promise<string> =>
    cluster.onNode(node, "ctr", "-n", "k8s.io", "containers", "ls", "-q", filter);
  const first = await sandboxes();
  await stage.fault("the pause container is killed", () =>
    cluster.onNode(node, "ctr", "-n", "k8s.io", "tasks", "kill", "-s", "9", first),
  );
  await soon("the pod answers from another sandbox", async () => {
    const others = (await sandboxes()).split("\n").filter((id) => id !== "" && id !== first);
    return others.length > 0 && (await cluster.ask("victim")) === "victim";
  });
}

async function sameNameAgain(stage: NodesStage): Promise<void> {
  const { cluster, soon } = stage;
  const rounds = 5;
  for (let round = 1; round <= rounds; round++) {
    await cluster.create("again", node);
    // In different states: not yet seen by the kubelet, on its way, running.
    await stage.sleep(stage.prng.below(3_000));
    if (round === rounds) break;
    await stage.fault(`deleted and created again (${round})`, () =>
      cluster.kubectl("delete", "pod", "again", "--grace-period=0", "--force"),
    );
  }
  await soon("the last of them answers", async () => (await cluster.ask("again")) === "again");
}

async function cableCut(stage: NodesStage): Promise<void> {
  const { cluster, soon } = stage;
  const ready = async (): Promise<boolean> => {
    const path = 'jsonpath={.status.conditions[?(@.type=="Ready")].status}';
    return (await cluster.kubectl("get", "node", node, "-o", path)) === "True";
  };
  await stage.fault(`the network of ${node} is cut`, () => cluster.cable(node, "down"));
  await stage.sleep(awayMs);
  if (await ready()) stage.violation("node", `${node} counts as ready after ${awayMs / 1_000} s without a sign`);
  await stage.heal("the network is back", () => cluster.cable(node, "up"));
  await soon("the node is ready", ready);
  await newPodRuns(stage);
}

const cases: readonly Omit<NodesScenario, "starts" | "seconds" | "objectiveMs">[] = [
  {
    name: "containerd-stop",
    fault: "containerd of a node stops for ten seconds",
    invariant: "containers go on and answer meanwhile; the kubelet finds them again",
    objective: untilPod,
    run: async (stage) => {
      await away(stage, "containerd-1", 10_000);
      await newPodRuns(stage);
    },
  },
  {
    name: "containerd-kill",
    fault: "kill -9 of a node's containerd",
    invariant: "containers go on; the kubelet finds them again",
    objective: untilPod,
    run: async (stage) => {
      await stage.fault("kill -9 containerd-1", () => stage.cluster.act("kill", "containerd-1"));
      await newPodRuns(stage);
    },
  },
  {
    name: "sandbox-kill",
    fault: "kill -9 of a pod's pause container",
    invariant: "the pod gets another sandbox; nothing of the first is left",
    objective: "until the pod answers again",
    run: sandboxKilled,
  },
  {
    name: "real-kubelet-kill",
    fault: "kill -9 of a kubelet with running containers",
    invariant: "containers go on and are not started again",
    objective: untilPod,
    run: async (stage) => {
      await stage.fault(`kill -9 ${node}`, () => stage.cluster.act("kill", node));
      await newPodRuns(stage);
    },
  },
  {
    name: "cable-cut",
    fault: "a node's network is cut for a minute",
    invariant: "the node becomes NotReady, its containers keep running, and it recovers by itself",
    objective: "until the node is ready, and a new pod runs on it",
    run: cableCut,
  },
  {
    name: "real-apiserver-away",
    fault: "no API server for a minute",
    invariant: "containers go on and answer; kubelets come back by themselves",
    objective: untilPod,
    run: async (stage) => {
      await away(stage, "apiserver-1", awayMs);
      await stage.soon("the API server is ready", () => stage.cluster.isReady("apiserver-1"));
      await newPodRuns(stage);
    },
  },
  {
    name: "same-name",
    fault: "a pod is deleted by force and created again at once, again and again",
    invariant: "the last one runs; nothing is left of the others",
    objective: "until the last one answers",
    run: sameNameAgain,
  },
  {
    name: "image-missing",
    fault: "an image that does not exist",
    invariant: "the pod says ImagePullBackOff; others on the node start as ever",
    objective: "until the pod says so, and another one runs",
    run: says("ImagePullBackOff", () => ({ image: "keelson.local/nowhere:1" })),
  },
  {
    name: "crash-loop",
    fault: "a container that always exits immediately",
    invariant: "the pod says CrashLoopBackOff; others on the node start as ever",
    objective: "until the pod says so, and another one runs",
    run: says("CrashLoopBackOff", () => ({ command: ["sh", "-c", "exit 3"] })),
  },
  {
    name: "out-of-memory",
    fault: "a container that exceeds its memory limit",
    invariant: "it alone is killed, and the pod says OOMKilled",
    objective: "until the pod says so, and another one runs",
    run: outOfMemory,
  },
];

export const nodeScenarios: readonly NodesScenario[] = cases.map((each) => ({
  ...each,
  starts: "nodes",
  seconds: 0,
  objectiveMs: 60_000,
}));

/** With a limit of so little memory, one long line is too much. */
async function outOfMemory(stage: NodesStage): Promise<void> {
  const { cluster, soon } = stage;
  const resources = { limits: { memory: "24Mi" } };
  const command = ["sh", "-c", "exec tail /dev/zero"];
  await stage.fault("the pod is created", () => cluster.create("greedy", node, { command, resources }));
  await soon("OOMKilled", async () => {
    const status = (await cluster.pod("greedy"))?.status?.containerStatuses?.[0];
    const ended = status?.state?.terminated ?? status?.lastState?.terminated;
    return ended?.reason === "OOMKilled";
  });
  await newPodRuns(stage);
}
