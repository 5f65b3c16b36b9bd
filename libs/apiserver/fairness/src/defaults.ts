// The default priority levels and flow schemas: upstream's flowcontrol.apiserver.k8s.io/v1 objects.
import type { JsonObject as Fields, KubeObject } from "@keelson/api";

const apiVersion = "flowcontrol.apiserver.k8s.io/v1";
const annotations = { "apf.kubernetes.io/autoupdate-spec": "true" };

function level(name: string, spec: Fields): KubeObject {
  return { apiVersion, kind: "PriorityLevelConfiguration", metadata: { name, annotations }, spec };
}

function limited(name: string, shares: number, lendablePercent: number, queues: number): KubeObject {
  const queuing = { queues, handSize: queues === 16 ? 4 : 6, queueLengthLimit: 50 };
  const limitResponse: Fields = queues === 0 ? { type: "Reject" } : { type: "Queue", queuing };
  return level(name, {
    type: "Limited",
    limited: { nominalConcurrencyShares: shares, lendablePercent, limitResponse },
  });
}

export const defaultPriorityLevels: readonly KubeObject[] = [
  level("exempt", { type: "Exempt", exempt: { nominalConcurrencyShares: 0, lendablePercent: 0 } }),
  limited("catch-all", 5, 0, 0),
  limited("system", 30, 33, 64),
  limited("node-high", 40, 25, 64),
  limited("leader-election", 10, 0, 16),
  limited("workload-high", 40, 50, 128),
  limited("workload-low", 100, 90, 128),
  limited("global-default", 20, 50, 128),
];

const groups = (...names: readonly string[]): Fields[] => names.map((name) => ({ kind: "Group", group: { name } }));
const users = (...names: readonly string[]): Fields[] => names.map((name) => ({ kind: "User", user: { name } }));
const accounts = (...names: readonly string[]): Fields[] =>
  names.map((name) => ({ kind: "ServiceAccount", serviceAccount: { name, namespace: "kube-system" } }));

function resources(verbs: string, group: string, names: string, clusterScope = false): Fields {
  return {
    verbs: verbs.split(" "),
    apiGroups: [group],
    resources: names.split(" "),
    ...(clusterScope ? { clusterScope } : {}),
    namespaces: ["*"],
  };
}

const everything = {
  resourceRules: [resources("*", "*", "*", true)],
  nonResourceRules: [{ verbs: ["*"], nonResourceURLs: ["*"] }],
};
const everybody = groups("system:unauthenticated", "system:authenticated");
const manager = "system:kube-controller-manager";
const electing = "get create update";
const leases = resources(electing, "coordination.k8s.io", "leases");

type SchemaSpec = {
  readonly level: string;
  readonly precedence: number;
  readonly by?: "ByUser" | "ByNamespace";
  readonly subjects: readonly Fields[];
  readonly rules?: Fields;
};

function schema(name: string, { level: of, precedence, by, subjects, rules }: SchemaSpec): KubeObject {
  return {
    apiVersion,
    kind: "FlowSchema",
    metadata: { name, annotations },
    spec: {
      priorityLevelConfiguration: { name: of },
      matchingPrecedence: precedence,
      ...(by === undefined ? {} : { distinguisherMethod: { type: by } }),
      rules: [{ subjects, ...(rules ?? everything) }],
    },
  };
}

export const defaultFlowSchemas: readonly KubeObject[] = [
  schema("exempt", { level: "exempt", precedence: 1, subjects: groups("system:masters") }),
  schema("probes", {
    level: "exempt",
    precedence: 2,
    subjects: everybody,
    rules: { nonResourceRules: [{ verbs: ["get"], nonResourceURLs: ["/healthz", "/readyz", "/livez"] }] },
  }),
  schema("system-leader-election", {
    level: "leader-election",
    precedence: 100,
    by: "ByUser",
    subjects: [...users(manager, "system:kube-scheduler"), ...accounts("*")],
    rules: { resourceRules: [leases] },
  }),
  schema("endpoint-controller", {
    level: "workload-high",
    precedence: 150,
    by: "ByUser",
    subjects: [...users(manager), ...accounts("endpoint-controller", "endpointslicemirroring-controller")],
    rules: { resourceRules: [resources(electing, "", "endpoints")] },
  }),
  schema("workload-leader-election", {
    level: "leader-election",
    precedence: 200,
    by: "ByUser",
    subjects: accounts("*"),
    rules: { resourceRules: [resources(electing, "", "endpoints configmaps"), leases] },
  }),
  schema("system-node-high", {
    level: "node-high",
    precedence: 400,
    by: "ByUser",
    subjects: groups("system:nodes"),
    rules: {
      resourceRules: [resources("*", "", "nodes nodes/status", true), resources("*", "coordination.k8s.io", "leases")],
    },
  }),
  schema("system-nodes", { level: "system", precedence: 500, by: "ByUser", subjects: groups("system:nodes") }),
  schema("kube-controller-manager", {
    level: "workload-high",
    precedence: 800,
    by: "ByNamespace",
    subjects: users(manager),
  }),
  schema("kube-scheduler", {
    level: "workload-high",
    precedence: 800,
    by: "ByNamespace",
    subjects: users("system:kube-scheduler"),
  }),
  schema("kube-system-service-accounts", {
    level: "workload-high",
    precedence: 900,
    by: "ByNamespace",
    subjects: accounts("*"),
  }),
  schema("service-accounts", {
    level: "workload-low",
    precedence: 9000,
    by: "ByUser",
    subjects: groups("system:serviceaccounts"),
  }),
  schema("global-default", { level: "global-default", precedence: 9900, by: "ByUser", subjects: everybody }),
  schema("catch-all", { level: "catch-all", precedence: 10_000, by: "ByUser", subjects: everybody }),
];
