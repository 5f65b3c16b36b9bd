// Generates cases from a seed: a few nodes and workloads, some of them in trouble already, and one change. Each case has a
// namespace, nodes and zones of its own, so that many can run in one cluster without affecting each other.
import type { JsonObject } from "@keelson/api";
import { createPrng, type Prng } from "@keelson/base";
import * as make from "@keelson/plan/testing";
import { type Manifest, manifest, patched, type Shape } from "@keelson/plan/testing";

export type Action =
  | { readonly verb: "apply"; readonly objects: readonly Manifest[] }
  | { readonly verb: "delete"; readonly resource: string; readonly name: string }
  | { readonly verb: "drain"; readonly node: string }
  | { readonly verb: "lose"; readonly selector: string; readonly nodes: readonly string[] };

export type Case = {
  /** Also its namespace, and the prefix of its cluster-scoped objects. */
  readonly name: string;
  readonly change: string;
  readonly isServerSide: boolean;
  /** False if the change concerns more than `observe.ts` looks at, so that only its grade is checked. */
  readonly isCompared: boolean;
  readonly objects: readonly Manifest[];
  readonly action: Action;
};

/** The simulated kubelets let it crash. */
export const crashingImage = "crashing:1";

type Setting = {
  readonly name: string;
  readonly prng: Prng;
  readonly nodes: readonly Manifest[];
  readonly web: Manifest;
  readonly db: Manifest;
  readonly agent: Manifest;
  /** Keeps a pod on the nodes of the case. */
  readonly here: (shape?: Shape) => Shape;
};

const apply = (...objects: readonly Manifest[]): Action => ({ verb: "apply", objects });
const withPod = (object: Manifest, spec: JsonObject): Manifest => patched(object, { spec: { template: { spec } } });
const withContainer = (object: Manifest, shape: Shape): Manifest =>
  withPod(object, { containers: (make.template("", shape)["spec"] as JsonObject)["containers"] ?? [] });
const anyNode = ({ prng, nodes }: Setting): string => prng.pick(nodes).metadata.name;
const drain = (setting: Setting): Action => ({ verb: "drain", node: anyNode(setting) });
const blockedDrain = "drain under strict budgets";

export const changes: Readonly<Record<string, (setting: Setting) => Action>> = {
  "new image": ({ web }) => apply(withContainer(web, { image: "app:2", cpu: "500m" })),
  "new image of a StatefulSet": ({ db }) => apply(withContainer(db, { image: "app:2" })),
  "new image of a DaemonSet": ({ agent }) => apply(withContainer(agent, { image: "app:2" })),
  "larger requests": ({ prng, web, db }) =>
    apply(withContainer(prng.pick([web, db]), { cpu: prng.pick(["900m", "1500m", "5"]) })),
  scale: ({ prng, web }) => apply(patched(web, { spec: { replicas: prng.pick([0, 1, 6, 12]) } })),
  "scale a StatefulSet": ({ prng, db }) => apply(patched(db, { spec: { replicas: prng.pick([0, 1, 3, 5]) } })),
  "field removed": ({ prng, web }) =>
    apply(
      prng.chance(0.5)
        ? patched(web, { spec: { replicas: null } })
        : withContainer(web, { cpu: "500m", container: { ports: [] } }),
    ),
  "node selector": ({ prng, name, web, agent }) =>
    apply(
      withPod(prng.pick([web, agent]), {
        nodeSelector: { "topology.kubernetes.io/zone": `${name}-${prng.pick(["a", "x"])}` },
      }),
    ),
  "Service changed": ({ prng }) =>
    apply(
      patched(make.service("web"), {
        spec: prng.pick([
          { selector: { app: "wbe" } },
          { ports: [{ port: 80, targetPort: "htpp" }] },
          { type: "NodePort" },
        ]),
      }),
    ),
  "new workloads": ({ prng, here }) =>
    apply(
      make.deployment("new", 1 + prng.below(6), here({ cpu: "700m" })),
      make.service("new"),
      make.job("task", here()),
    ),
  preemption: ({ prng, here }) =>
    apply(make.deployment("urgent", 2 + prng.below(3), here({ cpu: "1500m", pod: { priorityClassName: "high" } }))),
  "quota and rollout": ({ prng, web }) =>
    apply(make.quota({ pods: String(prng.pick([3, 30])) }), withContainer(web, { image: "app:2", cpu: "500m" })),
  "Pod Security": ({ name, web }) =>
    apply(
      manifest("v1 Namespace", name, { metadata: { labels: { "pod-security.kubernetes.io/enforce": "restricted" } } }),
      withContainer(web, { image: "app:2" }),
    ),
  "new namespace": ({ prng, name, here }) => {
    const objects = [
      manifest("v1 Namespace", `${name}-new`),
      patched(make.deployment("fresh", 2, here()), { metadata: { namespace: `${name}-new` } }),
    ];
    return apply(...(prng.chance(0.7) ? objects : objects.toReversed()));
  },
  invalid: ({ prng, web }) =>
    apply(
      patched(web, { spec: prng.pick([{ selector: { matchLabels: { app: "other" } } }, { replica: 3 }]) }),
      manifest("v1 ConfigMap", "settings"),
    ),
  "no change": ({ web, db, agent }) => apply(web, db, agent),
  taint: (setting) =>
    apply(patched(setting.prng.pick(setting.nodes), { spec: { taints: [{ key: "repair", effect: "NoExecute" }] } })),
  "delete a workload": ({ prng }) => ({
    verb: "delete",
    ...prng.pick([
      { resource: "deploy", name: "web" },
      { resource: "sts", name: "db" },
    ]),
  }),
  "delete a claim": ({ prng }) => ({ verb: "delete", resource: "pvc", name: prng.pick(["spare", "data-db-0"]) }),
  "delete a namespace": ({ name }) => ({ verb: "delete", resource: "ns", name }),
  drain,
  [blockedDrain]: drain,
  "lose a node": (setting) => {
    const node = anyNode(setting);
    return { verb: "lose", selector: node, nodes: [node] };
  },
  "lose a zone": ({ prng, name, nodes }) => {
    const zone = `${name}-${prng.pick(["a", "b"])}`;
    return {
      verb: "lose",
      selector: zone,
      nodes: nodes.map(({ metadata }) => metadata.name).filter((node) => node.startsWith(zone)),
    };
  },
};

/** The kinds of change take turns. So do the reclaim policies, so that a large run has a retained volume with any seed. */
export function generateCase(seed: number, index: number): Case {
  const prng = createPrng(`${seed}/${index}`);
  const name = `case-${index}`;
  const here = (shape: Shape = {}): Shape => ({ ...shape, pod: { nodeSelector: { case: name }, ...shape.pod } });
  const nodes = ["a-1", "b-1", "a-2"].slice(0, 2 + prng.below(2)).map((node) =>
    patched(make.node(`${name}-${node}`, `${name}-${node.charAt(0)}`, prng.pick(["2", "3"])), {
      metadata: { labels: { case: name } },
    }),
  );
  const strategy = prng.pick<JsonObject>([
    {},
    { type: "Recreate" },
    { rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } },
  ]);
  const web = make.workload(
    "Deployment",
    "web",
    { replicas: 1 + prng.below(4), strategy },
    here({ cpu: "500m", pod: placement(prng) }),
  );
  const retention = { whenDeleted: prng.pick(["Retain", "Delete"]), whenScaled: prng.pick(["Retain", "Delete"]) };
  const db = patched(make.statefulSet("db", 1 + prng.below(2), name, here()), {
    spec: { persistentVolumeClaimRetentionPolicy: retention },
  });
  const agent = make.workload("DaemonSet", "agent", {}, here());
  const setting = { name, prng, nodes, web, db, agent, here };
  const [change, actionOf] = Object.entries(changes)[index % Object.keys(changes).length] ?? ["", drain];
  const round = Math.floor(index / Object.keys(changes).length);
  const objects = [
    manifest("v1 Namespace", name),
    ...nodes,
    ...storage(name, round % 3 === 2 ? "Retain" : "Delete"),
    ...policies(prng, { allowsEviction: change !== blockedDrain }),
    web,
    db,
    agent,
    ...others(setting),
  ];
  const action = actionOf(setting);
  const placed = (all: readonly Manifest[]): Manifest[] =>
    all.map((one) =>
      isClusterScoped(one) || one.metadata.namespace ? one : patched(one, { metadata: { namespace: name } }),
    );
  return {
    name,
    change,
    isServerSide: prng.chance(0.3),
    isCompared: true,
    objects: placed(objects),
    action: action.verb === "apply" ? apply(...placed(action.objects)) : action,
  };
}

function isClusterScoped({ kind }: Manifest): boolean {
  return ["Namespace", "Node", "PersistentVolume", "StorageClass"].includes(kind);
}

function placement(prng: Prng): JsonObject {
  const labelSelector = { matchLabels: { app: "web" } };
  const apart = {
    requiredDuringSchedulingIgnoredDuringExecution: [{ labelSelector, topologyKey: "kubernetes.io/hostname" }],
  };
  const spread = {
    labelSelector,
    topologyKey: "topology.kubernetes.io/zone",
    maxSkew: 1,
    whenUnsatisfiable: "DoNotSchedule",
  };
  return prng.pick<JsonObject>([
    {},
    {},
    { affinity: { podAntiAffinity: apart } },
    { topologySpreadConstraints: [spread] },
  ]);
}

/** Three volumes for the StatefulSet, in alternating zones, and one that is claimed but not in use. */
function storage(name: string, policy: "Delete" | "Retain"): readonly Manifest[] {
  const shared = { accessModes: ["ReadWriteOnce"], storageClassName: name };
  const volume = (suffix: string, zone: string, spec: JsonObject = {}): Manifest => {
    const matchExpressions = [{ key: "topology.kubernetes.io/zone", operator: "In", values: [`${name}-${zone}`] }];
    const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions }] } };
    const csi = { driver: "disk.example.com", volumeHandle: `${name}-${suffix}` };
    return manifest("v1 PersistentVolume", `${name}-${suffix}`, {
      metadata: { annotations: { "pv.kubernetes.io/provisioned-by": csi.driver } },
      spec: {
        ...shared,
        capacity: { storage: "1Gi" },
        persistentVolumeReclaimPolicy: policy,
        csi,
        nodeAffinity,
        ...spec,
      },
    });
  };
  const claim = {
    ...shared,
    storageClassName: "",
    volumeName: `${name}-spare`,
    resources: { requests: { storage: "1Gi" } },
  };
  return [
    manifest("storage.k8s.io/v1 StorageClass", name, {
      provisioner: "kubernetes.io/no-provisioner",
      volumeBindingMode: "WaitForFirstConsumer",
    }),
    ...["a", "b", "a"].map((zone, at) => volume(String(at), zone)),
    volume("spare", "a", { storageClassName: "" }),
    manifest("v1 PersistentVolumeClaim", "spare", { spec: claim }),
  ];
}

function policies(prng: Prng, { allowsEviction }: { readonly allowsEviction: boolean }): readonly Manifest[] {
  const strict = { minAvailable: "100%" };
  const budget = (name: string): Manifest[] => {
    if (!allowsEviction) return [make.budget(name, strict)];
    return prng.chance(0.5) ? [make.budget(name, prng.pick([{ minAvailable: 1 }, { maxUnavailable: 1 }, strict]))] : [];
  };
  const quota = prng.chance(0.3) ? [make.quota({ "requests.cpu": prng.pick(["3", "4"]) })] : [];
  return [...quota, ...budget("web"), ...budget("db"), make.service("web"), make.service("db")];
}

function others({ prng, here }: Setting): readonly Manifest[] {
  const bare = make.template("bare", here());
  return [
    make.deployment("unplaceable", 1, here({ pod: { nodeSelector: { gpu: "yes" } } })),
    make.deployment("crashing", 1, here({ image: crashingImage })),
    make.job("batch", here()),
    manifest("v1 Pod", "bare", bare),
  ].filter(() => prng.chance(0.3));
}
