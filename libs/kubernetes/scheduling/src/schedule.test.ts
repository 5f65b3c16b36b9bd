// Tests each filter's rejections and upstream's messages, that scores spread pods, and that ties go round-robin.
import { createPrng } from "@keelson/base";
import type { Node, Pod, PodSpec } from "@keelson/api";
import { describe, expect, it } from "vitest";
import { ClusterCache } from "./cluster/cluster-cache.ts";
import { podInfo } from "./cluster/pod-info.ts";
import { noVolumes } from "./cluster/volume-view.ts";
import { unschedulableMessage } from "./messages.ts";
import { planPreemption, type Preemption } from "./preemption.ts";
import { defaultProfile } from "./profile.ts";
import { schedulePod, type Decision } from "./schedule.ts";

type NodeOptions = {
  readonly cpu?: string;
  readonly memory?: string;
  readonly pods?: string;
  readonly labels?: Record<string, string>;
  readonly spec?: Node["spec"];
};

function node(name: string, options: NodeOptions = {}): Node {
  const allocatable = { cpu: options.cpu ?? "4", memory: options.memory ?? "8Gi", pods: options.pods ?? "110" };
  return {
    metadata: { name, labels: { "kubernetes.io/hostname": name, ...options.labels } },
    spec: options.spec ?? {},
    status: { allocatable },
  };
}

type PodOptions = {
  readonly labels?: Record<string, string>;
  readonly owner?: string;
  readonly spec?: Partial<PodSpec>;
  readonly cpu?: string;
};

function pod(name: string, options: PodOptions = {}): Pod {
  const resources = options.cpu === undefined ? {} : { requests: { cpu: options.cpu } };
  return {
    metadata: {
      name,
      namespace: "default",
      uid: `uid-${name}`,
      labels: options.labels ?? {},
      ...(options.owner === undefined
        ? {}
        : {
            ownerReferences: [
              { apiVersion: "apps/v1", kind: "ReplicaSet", name: options.owner, uid: options.owner, controller: true },
            ],
          }),
    },
    spec: { containers: [{ name: "main", image: "nginx", resources }], ...options.spec },
  };
}

function cluster(nodes: readonly Node[], placed: readonly (readonly [Pod, string])[] = []): ClusterCache {
  const cache = new ClusterCache();
  for (const item of nodes) cache.setNode(item);
  for (const [item, name] of placed) cache.setPod({ ...item, spec: { ...(item.spec as PodSpec), nodeName: name } });
  return cache;
}

function decide(view: ClusterCache, item: Pod, seed = "test"): Decision {
  return schedulePod({ view, pod: podInfo(item), prng: createPrng(seed), profile: defaultProfile });
}

function messageOf(decision: Decision): string {
  return decision.kind === "placed"
    ? `scheduled on ${decision.node}`
    : unschedulableMessage(decision.nodes, decision.rejections, undefined);
}

const antiAffinity = (app: string): Partial<PodSpec> => ({
  affinity: {
    podAntiAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: [
        { topologyKey: "kubernetes.io/hostname", labelSelector: { matchLabels: { app } } },
      ],
    },
  },
});
const affinity = (app: string): Partial<PodSpec> => ({
  affinity: {
    podAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: [
        { topologyKey: "kubernetes.io/hostname", labelSelector: { matchLabels: { app } } },
      ],
    },
  },
});

const onNode = (name: string): Partial<PodSpec> => ({
  affinity: {
    nodeAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: {
        nodeSelectorTerms: [{ matchFields: [{ key: "metadata.name", operator: "In", values: [name] }] }],
      },
    },
  },
});

describe("filters", () => {
  const table: readonly {
    readonly what: string;
    readonly view: ClusterCache;
    readonly pod: Pod;
    readonly says: string;
  }[] = [
    { what: "an empty cluster", view: cluster([]), pod: pod("p"), says: "no nodes available to schedule pods" },
    {
      what: "too little CPU",
      view: cluster([node("a"), node("b", { cpu: "1" })]),
      pod: pod("p", { cpu: "5" }),
      says: "0/2 nodes are available: 2 Insufficient cpu.",
    },
    {
      what: "what a RuntimeClass adds to a pod",
      view: cluster([node("a", { cpu: "1" })]),
      pod: pod("p", { cpu: "900m", spec: { overhead: { cpu: "200m" } } }),
      says: "0/1 nodes are available: 1 Insufficient cpu.",
    },
    {
      what: "a full node",
      view: cluster([node("a", { pods: "1" })], [[pod("x"), "a"]]),
      pod: pod("p"),
      says: "0/1 nodes are available: 1 Too many pods.",
    },
    {
      what: "taints and a cordon",
      view: cluster([
        node("a", { spec: { taints: [{ key: "k", value: "v", effect: "NoSchedule" }] } }),
        node("b", { spec: { taints: [{ key: "gone", effect: "NoExecute" }] } }),
        node("c", { spec: { unschedulable: true } }),
      ]),
      pod: pod("p"),
      says: "0/3 nodes are available: 1 node(s) were unschedulable, 2 node(s) had untolerated taint(s).",
    },
    {
      what: "a feature that the node does not declare",
      view: cluster([
        node("a"),
        { ...node("b", { spec: { unschedulable: true } }), status: { declaredFeatures: ["Other"] } },
      ]),
      pod: pod("p", {
        spec: { containers: [{ name: "main", restartPolicyRules: [{ action: "RestartAllContainers" }] }] },
      }),
      says: "0/2 nodes are available: 1 node(s) didn't match Pod's required features, 1 node(s) were unschedulable.",
    },
    {
      what: "a node selector",
      view: cluster([node("a")]),
      pod: pod("p", { spec: { nodeSelector: { disk: "ssd" } } }),
      says: "0/1 nodes are available: 1 node(s) didn't match Pod's node affinity/selector.",
    },
    {
      what: "a taken host port",
      view: cluster(
        [node("a")],
        [[pod("x", { spec: { containers: [{ name: "c", ports: [{ containerPort: 80, hostPort: 80 }] }] } }), "a"]],
      ),
      pod: pod("p", {
        spec: { containers: [{ name: "c", ports: [{ containerPort: 8080, hostPort: 80, hostIP: "10.0.0.1" }] }] },
      }),
      says: "0/1 nodes are available: 1 node(s) didn't have free ports for the requested pod ports.",
    },
    {
      what: "anti-affinity of the pod",
      view: cluster([node("a")], [[pod("x", { labels: { app: "w" } }), "a"]]),
      pod: pod("p", { spec: antiAffinity("w") }),
      says: "0/1 nodes are available: 1 node(s) didn't match pod anti-affinity rules.",
    },
    {
      what: "anti-affinity of an existing pod",
      view: cluster([node("a")], [[pod("x", { spec: antiAffinity("w") }), "a"]]),
      pod: pod("p", { labels: { app: "w" } }),
      says: "0/1 nodes are available: 1 node(s) didn't satisfy existing pods anti-affinity rules.",
    },
    {
      what: "affinity to nobody",
      view: cluster([node("a")]),
      pod: pod("p", { spec: affinity("db") }),
      says: "0/1 nodes are available: 1 node(s) didn't match pod affinity rules.",
    },
    {
      what: "affinity to itself, the first of its group",
      view: cluster([node("a")]),
      pod: pod("p", { labels: { app: "db" }, spec: affinity("db") }),
      says: "scheduled on a",
    },
    {
      what: "a skewed spread",
      view: cluster(
        [node("a"), node("b", { spec: { unschedulable: true } })],
        [[pod("x", { labels: { app: "w" } }), "a"]],
      ),
      pod: pod("p", {
        labels: { app: "w" },
        spec: {
          topologySpreadConstraints: [
            {
              maxSkew: 1,
              topologyKey: "kubernetes.io/hostname",
              whenUnsatisfiable: "DoNotSchedule",
              labelSelector: { matchLabels: { app: "w" } },
            },
          ],
        },
      }),
      says: "0/2 nodes are available: 1 node(s) didn't match pod topology spread constraints, 1 node(s) were unschedulable.",
    },
    {
      what: "a DaemonSet pod's node",
      view: cluster([node("a"), node("b")]),
      pod: pod("p", { spec: onNode("b") }),
      says: "scheduled on b",
    },
    {
      what: "a DaemonSet pod's full node",
      view: cluster([node("a", { spec: { taints: [{ key: "k", effect: "NoSchedule" }] } }), node("b", { cpu: "1" })]),
      pod: pod("p", { cpu: "2", spec: onNode("b") }),
      says: "0/2 nodes are available: 1 Insufficient cpu, 1 node(s) didn't satisfy plugin(s) [NodeAffinity].",
    },
    {
      what: "a tolerated taint",
      view: cluster([node("a", { spec: { taints: [{ key: "k", value: "v", effect: "NoSchedule" }] } })]),
      pod: pod("p", { spec: { tolerations: [{ key: "k", operator: "Equal", value: "v", effect: "NoSchedule" }] } }),
      says: "scheduled on a",
    },
  ];
  for (const { what, view, pod: item, says } of table) {
    it(`${what}`, () => expect(messageOf(decide(view, item))).toBe(says));
  }
});

describe("scores", () => {
  it("spreads the pods of one ReplicaSet one per node", () => {
    const view = cluster([node("a"), node("b"), node("c")]);
    for (const name of ["p1", "p2", "p3"]) {
      const info = podInfo(pod(name, { owner: "rs-1", labels: { app: "web" } }));
      const decision = schedulePod({ view, pod: info, prng: createPrng(name), profile: defaultProfile });
      if (decision.kind === "placed") view.assume(info, decision.node);
    }
    expect(view.nodes.map(({ pods }) => pods.size)).toEqual([1, 1, 1]);
  });

  it("lets equal nodes take turns: ten pods over two nodes are five each", () => {
    const view = cluster([node("a"), node("b")]);
    for (let i = 0; i < 10; i++) {
      const info = podInfo(pod(`p${i}`));
      const decision = schedulePod({ view, pod: info, prng: createPrng(i), profile: defaultProfile });
      if (decision.kind === "placed") view.assume(info, decision.node);
    }
    expect(view.nodes.map(({ pods }) => pods.size)).toEqual([5, 5]);
  });

  it("prefers the emptier node, and the preferred one over it", () => {
    const view = cluster([node("a", { labels: { disk: "ssd" } }), node("b")], [[pod("x", { cpu: "1" }), "a"]]);
    expect(messageOf(decide(view, pod("p", { cpu: "1" })))).toBe("scheduled on b");
    const prefers = {
      affinity: {
        nodeAffinity: {
          preferredDuringSchedulingIgnoredDuringExecution: [
            { weight: 100, preference: { matchExpressions: [{ key: "disk", operator: "In", values: ["ssd"] }] } },
          ],
        },
      },
    };
    expect(messageOf(decide(view, pod("p", { cpu: "1", spec: prefers })))).toBe("scheduled on a");
  });

  it("decides the same for the same seed", () => {
    const answers = Array.from({ length: 5 }, () =>
      messageOf(decide(cluster([node("a"), node("b"), node("c")]), pod("p"), "seed")),
    );
    expect(new Set(answers).size).toBe(1);
  });
});

describe("preemption", () => {
  const low = (name: string, priority: number): Pod =>
    pod(name, {
      cpu: "2",
      spec: { priority, containers: [{ name: "main", image: "nginx", resources: { requests: { cpu: "2" } } }] },
    });

  it("preempts the lowest-priority pods, and only as many as needed", () => {
    const view = cluster(
      [node("a"), node("b")],
      [
        [low("a1", 5), "a"],
        [low("a2", 1), "a"],
        [low("b1", 5), "b"],
        [low("b2", 5), "b"],
      ],
    );
    const info = podInfo(low("hi", 100));
    const decision = schedulePod({ view, pod: info, prng: createPrng(1), profile: defaultProfile });
    if (decision.kind === "placed") throw new Error("the cluster is full");
    const plan = planPreemption({
      view,
      pod: info,
      rejections: decision.rejections,
      profile: defaultProfile,
      budgets: [],
    });
    expect(plan).toMatchObject({ kind: "evict", node: "a" });
    expect(plan.kind === "evict" && plan.victims.map(({ name }) => name)).toEqual(["a2"]);
  });

  it("finds no victims among equals", () => {
    const view = cluster(
      [node("a")],
      [
        [low("a1", 5), "a"],
        [low("a2", 5), "a"],
      ],
    );
    const info = podInfo(low("p", 5));
    const decision = schedulePod({ view, pod: info, prng: createPrng(1), profile: defaultProfile });
    if (decision.kind === "placed") throw new Error("the cluster is full");
    const plan = planPreemption({
      view,
      pod: info,
      rejections: decision.rejections,
      profile: defaultProfile,
      budgets: [],
    });
    expect(plan).toEqual({
      kind: "none",
      message: "0/1 nodes are available: 1 No preemption victims found for incoming pod.",
    });
  });

  it("takes no more pods than a budget allows when others would do", () => {
    const web = { app: "web" };
    const labelled = (name: string, labels: Record<string, string>): Pod => {
      const made = low(name, 1);
      return { ...made, metadata: { ...made.metadata, labels } };
    };
    const view = cluster(
      [node("a", { cpu: "8" })],
      [
        [labelled("web-1", web), "a"],
        [labelled("web-2", web), "a"],
        [labelled("batch-1", {}), "a"],
        [labelled("batch-2", {}), "a"],
      ],
    );
    const info = podInfo(pod("hi", { cpu: "4", spec: { priority: 100 } }));
    const large = { ...info, request: podInfo(pod("x", { cpu: "4" })).request };
    const decision = schedulePod({ view, pod: large, prng: createPrng(1), profile: defaultProfile });
    if (decision.kind === "placed") throw new Error("the cluster is full");
    const metadata = { name: "b", namespace: "default" };
    const budget = { metadata, spec: { selector: { matchLabels: web } }, status: { disruptionsAllowed: 1 } };
    const plan = planPreemption({
      view,
      pod: large,
      rejections: decision.rejections,
      profile: defaultProfile,
      budgets: [budget as never],
    });
    const victims = plan.kind === "evict" ? plan.victims.map(({ name }) => name) : [];
    expect(victims).toHaveLength(2);
    expect(victims.filter((name) => name.startsWith("web")).length).toBeLessThanOrEqual(1);
  });

  it("respects the anti-affinity of a node's nominated pods", () => {
    const view = cluster([node("a")]);
    view.promises.promise(podInfo(pod("first", { spec: antiAffinity("w") })), "a");
    expect(messageOf(decide(view, pod("p", { labels: { app: "w" } })))).toBe(
      "0/1 nodes are available: 1 node(s) didn't satisfy existing pods anti-affinity rules.",
    );
    expect(messageOf(decide(view, pod("q")))).toBe("scheduled on a");
  });

  it("reserves a nominated pod's resources against lower-priority pods", () => {
    const view = cluster([node("a")]);
    const waiting = podInfo(low("hi", 100));
    view.promises.promise({ ...waiting, request: podInfo(pod("x", { cpu: "3" })).request }, "a");
    const decide = (name: string, priority: number): string =>
      schedulePod({ view, pod: podInfo(low(name, priority)), prng: createPrng(1), profile: defaultProfile }).kind;
    expect([decide("less", 1), decide("more", 1_000), decide("hi", 100)]).toEqual([
      "unschedulable",
      "placed",
      "placed",
    ]);
    view.promises.withdraw(waiting.key);
    expect(decide("less", 1)).toBe("placed");
  });
});

it("a claim for one pod alone keeps others away, unless that pod has to leave", () => {
  const claim = { metadata: { name: "c" }, spec: { accessModes: ["ReadWriteOncePod"], volumeName: "v" } };
  const annotations = { "pv.kubernetes.io/bind-completed": "yes" };
  const view = new ClusterCache({
    volumes: {
      ...noVolumes,
      claim: () => ({ ...claim, metadata: { ...claim.metadata, annotations } }),
      volume: () => ({ metadata: { name: "v" } }),
    },
  });
  for (const name of ["a", "b"]) view.setNode(node(name));
  const volumes = [{ name: "v", persistentVolumeClaim: { claimName: "c" } }];
  view.setPod(pod("first", { spec: { volumes, nodeName: "a" } }));
  const second = (priority: number): Pod => pod("second", { spec: { volumes, priority } });
  const decision = decide(view, second(0));
  expect(messageOf(decision)).toBe(
    "0/2 nodes are available: 2 node(s) unavailable due to PersistentVolumeClaim with ReadWriteOncePod access mode already in-use by another pod.",
  );
  if (decision.kind === "placed") throw new Error("the claim is in use");
  const { rejections } = decision;
  const preempt = (priority: number): Preemption =>
    planPreemption({ view, pod: podInfo(second(priority)), rejections, profile: defaultProfile, budgets: [] });
  expect(preempt(0).kind).toBe("none");
  expect(preempt(1)).toMatchObject({ kind: "evict", node: "a", victims: [{ name: "first" }] });
});

it("a node that has the image of a volume is preferred", () => {
  const images = [{ names: ["model:1"], sizeBytes: 2 ** 31 }];
  const nodes = ["a", "b", "c"].map((name) => ({
    ...node(name),
    status: { ...node(name).status, images: name === "b" ? images : [] },
  }));
  const withModel = pod("p", { spec: { volumes: [{ name: "v", image: { reference: "model:1" } }] } });
  for (const seed of ["1", "2", "3", "4"])
    expect(messageOf(decide(cluster(nodes), withModel, seed))).toBe("scheduled on b");
});
