// One cluster, and changes to it that need most rules. `application-cases.ts` has those for the others.
import type { JsonObject } from "@keelson/api";
import type { Grade } from "../src/grades.ts";
import type { Edit } from "./edits.ts";
import * as make from "./manifests.ts";
import { deployment, type Manifest, manifest, patched, service } from "./manifests.ts";

/** A change, the grade of its plan, and rules that must each claim one of its differences. The cluster is `ruleCluster` by default. */
export type RuleCase = readonly [title: string, grade: Grade, rules: string, edit: Edit, cluster?: readonly Manifest[]];

const withSpec = (object: Manifest, spec: JsonObject) => patched(object, { spec });
const withPod = (object: Manifest, spec: JsonObject) => withSpec(object, { template: { spec } });
const withMetadata = (object: Manifest, metadata: JsonObject) => patched(object, { metadata });
const inZone = (zone: string) => ({ pod: { affinity: make.preferringZone(zone) } });

const probe = { httpGet: { path: "/", port: "http" }, timeoutSeconds: 1 };
const resources = (cpu: string, memory: string) => ({ requests: { cpu }, limits: { memory } });
const spread = {
  topologyKey: "kubernetes.io/hostname",
  maxSkew: 1,
  whenUnsatisfiable: "ScheduleAnyway",
  labelSelector: {},
};
const webWith = (container: JsonObject = {}, replicas = 2) =>
  deployment("web", replicas, {
    image: "app:1.0",
    pod: { topologySpreadConstraints: [spread] },
    container: {
      args: ["--helper=helper:1.0"],
      imagePullPolicy: "Always",
      readinessProbe: probe,
      resources: resources("100m", "1Gi"),
      envFrom: [{ configMapRef: { name: "settings" } }],
      ...container,
    },
  });
const web = webWith();
const httpPort = { name: "http", port: 80, targetPort: "http" };
const balancer = withMetadata(withSpec(service("web"), { type: "LoadBalancer", ports: [httpPort] }), { name: "shop" });
const edge = { ingressClassName: "edge" };
const route = make.ingress("web", ["shop.example.com", "old.example.com"], edge);
const idleRoute = make.ingress("nothing", ["nothing.example.com"]);
const [budget, autoscaler] = [make.budget("web", { minAvailable: 1 }), make.autoscaler("web", 2, 4)];
const isolation = make.networkPolicy("web", { podSelector: { matchLabels: { app: "web" } }, ingress: [{}] });
const [settings, spare] = ["settings", "spare"].map((name) => manifest("v1 ConfigMap", name, { data: { a: "1" } })) as [
  Manifest,
  Manifest,
];
const db = make.statefulSet("db", 1, "disk", inZone("west"));
const retention = (whenDeleted: string) => ({ persistentVolumeClaimRetentionPolicy: { whenDeleted } });
const idleDb = withSpec(make.statefulSet("idle", 0, "disk"), retention("Delete"));
const files = deployment("files", 1, make.mounting({ persistentVolumeClaim: { claimName: "files" } }));
const scratch = (image: string) => deployment("scratch", 1, { ...make.mounting({ emptyDir: {} }), image });
const agent = (name: string) =>
  make.workload("DaemonSet", name, {}, { container: { securityContext: { privileged: true } } });
const watching = (...resources: readonly string[]) => ({ apiGroups: [""], resources, verbs: ["list", "watch"] });
const [watcherRole, watcherBinding] = make.clusterRights("watcher", "tools", watching("pods", "nodes"));
const [auditRole, auditBinding] = make.clusterRights("audit", "tools", watching("services"));
const forAuditors = patched(auditBinding, { subjects: [{ kind: "Group", name: "auditors" }] });
const forEverybody = (name: string) =>
  patched(make.clusterRights("secrets", "", {})[1], {
    metadata: { name },
    subjects: [{ kind: "Group", name: "system:authenticated" }],
  });
const readingSecrets = { apiGroups: [""], resources: ["secrets"], verbs: ["get"] };
const guard = make.webhook("guard", "tools", { group: "example.com", resource: "widgets" });
const idleGuard = withMetadata(make.webhook("guard", "tools", { group: "example.com", resource: "gadgets" }), {
  name: "idle",
});
const metricsApi = (group: string) =>
  manifest("apiregistration.k8s.io/v1 APIService", `v1beta1.${group}`, {
    spec: {
      group,
      version: "v1beta1",
      groupPriorityMinimum: 100,
      versionPriority: 100,
      insecureSkipTLSVerify: true,
      service: { namespace: "tools", name: "guard", port: 80 },
    },
  });
const brokenApi = withSpec(metricsApi("broken.example.com"), { service: { name: "nothing" } });
const operator = make.controller("operator");
const operatorRights = make.clusterRights("operator", "tools", {
  apiGroups: ["example.com"],
  resources: ["widgets/status"],
  verbs: ["update"],
});
const dns = withSpec(service("dns"), { ports: [{ port: 53 }] });
const widget = (name: string, size = 1) => manifest("example.com/v1 Widget", name, { size });
const priority = (name: string, globalDefault = false) =>
  manifest("scheduling.k8s.io/v1 PriorityClass", name, { value: 1, globalDefault });

/** All that a chart might install into a namespace of its own. */
const application = (namespace: string): readonly Manifest[] => [
  ...make.namespaceWith(
    namespace,
    manifest("v1 ServiceAccount", namespace),
    settings,
    make.quota({ pods: "10" }),
    deployment("app", 2, {
      pod: { serviceAccountName: namespace },
      container: { envFrom: [{ configMapRef: { name: "settings" } }] },
    }),
    service("app"),
    make.budget("app", { maxUnavailable: 1 }),
    make.autoscaler("app", 2, 3),
    make.networkPolicy("app", { ingress: [{}] }),
    make.claim("later", "disk"),
  ),
  ...make.clusterRights(namespace, namespace, watching("pods")),
];

/** The cluster on which every case is planned. */
export const ruleCluster: readonly Manifest[] = [
  make.node("a", "east"),
  make.node("b", "west"),
  patched(make.node("c", "north"), {
    metadata: { labels: { "node-role.kubernetes.io/control-plane": "" } },
    spec: { taints: [{ key: "control", effect: "NoSchedule" }] },
  }),
  patched(make.node("d", "north"), { spec: { taints: [{ key: "spare", effect: "NoSchedule" }] } }),
  make.storageClass("disk"),
  manifest("networking.k8s.io/v1 IngressClass", "edge", { spec: { controller: "example.com/edge" } }),
  patched(make.storageClass("kept", "Retain"), { allowVolumeExpansion: true }),
  ...[priority("unused"), make.definition("Widget"), make.definition("Gadget"), widget("blue"), widget("red")],
  ...[
    settings,
    spare,
    web,
    service("web"),
    balancer,
    route,
    idleRoute,
    budget,
    autoscaler,
    isolation,
    make.quota({ pods: "20" }),
  ],
  ...[
    db,
    service("db"),
    make.ingress("db", ["db.example.com"]),
    make.claim("files", "kept"),
    files,
    scratch("app:1"),
    service("scratch"),
  ],
  withPod(agent("agent"), { tolerations: [{ key: "spare", operator: "Exists" }] }),
  ...make.namespaceWith("tools", ...make.controller("watcher"), deployment("guard", 2), service("guard")),
  ...[watcherRole, watcherBinding, auditRole, forAuditors, make.clusterRights("secrets", "", readingSecrets)[0]],
  patched(forAuditors, { metadata: { name: "readers" }, roleRef: { name: "secrets" } }),
  ...[guard, idleGuard, metricsApi("metrics.k8s.io")],
  ...make.within("tools", ...operator),
  ...operatorRights,
  ...make.namespaceWith("kube-system", deployment("dns", 1), dns),
  ...application("old"),
  ...make.within("old", spare, make.claim("files", "kept"), files),
  idleDb,
  brokenApi,
];

/** The cases. Their rules are separated by spaces. */
export const ruleCases: readonly RuleCase[] = [
  [
    "an install",
    "harmless",
    "inert-object-created configuration-created namespace-limited workload-created pods-ready service-created budget-created autoscaler-created network-policy-created storage-created rights-granted route-created class-created definition-created webhook-created aggregated-api-created",
    {
      apply: [
        ...application("new"),
        ...make.within("new", make.ingress("app", ["new.example.com"])),
        priority("new"),
        make.definition("Gizmo"),
        withMetadata(idleGuard, { name: "another" }),
        metricsApi("external.metrics.k8s.io"),
      ],
    },
  ],
  [
    "an uninstall",
    "harmless",
    "namespace-deleted unused-account-deleted unused-configuration-deleted limit-deleted-with-namespace workload-removed unused-service-deleted idle-policy-deleted idle-autoscaler-deleted unused-claim-deleted unused-rights-deleted unused-class-deleted empty-definition-deleted idle-webhook-deleted idle-route-deleted idle-aggregated-api-deleted volume-retained",
    {
      delete: [
        ...make.within("old", files),
        ...application("old").toReversed(),
        priority("unused"),
        idleGuard,
        make.definition("Gadget"),
        idleRoute,
        brokenApi,
      ],
    },
  ],
  [
    "an upgrade",
    "harmless",
    "new-image version-in-setting pull-policy-changed request-raised limit-raised probe-more-patient port-declared scaled-up rollout-paced rollout-as-careful placement-changed grace-period-longer label-changed annotation-changed default-spelled-out",
    {
      apply: [
        patched(
          webWith(
            {
              image: "app:1.1",
              args: ["--helper=helper:1.1"],
              imagePullPolicy: "IfNotPresent",
              securityContext: { privileged: false },
              resources: resources("200m", "2Gi"),
              readinessProbe: { ...probe, timeoutSeconds: 5 },
              ports: [
                { name: "http", containerPort: 80 },
                { name: "metrics", containerPort: 9090 },
              ],
            },
            3,
          ),
          {
            spec: {
              minReadySeconds: 5,
              strategy: { rollingUpdate: { maxUnavailable: 0 } },
              template: {
                metadata: { labels: { "helm.sh/chart": "web-1.1" }, annotations: { "checksum/config": "1" } },
                spec: { terminationGracePeriodSeconds: 60, tolerations: [{ key: "other", operator: "Exists" }] },
              },
            },
          },
        ),
      ],
    },
  ],
  [
    "more of everything",
    "harmless",
    "unused-key-changed port-added host-added budget-changed autoscaler-raised quota-raised rights-kept definition-extended claim-grown data-protected port-renamed",
    {
      apply: [
        ...make.within("old", patched(spare, { data: { a: "2" } })),
        withSpec(idleDb, retention("Retain")),
        ...make.within("old", withSpec(service("app"), { ports: [httpPort] })),
        withSpec(balancer, { ports: [httpPort, { name: "other", port: 81, targetPort: "http" }] }),
        make.ingress("web", ["shop.example.com", "old.example.com", "new.example.com"], edge),
        withSpec(budget, { minAvailable: "50%" }),
        make.autoscaler("web", 2, 8),
        make.quota({ pods: "30" }),
        make.clusterRights("watcher", "tools", watching("pods", "nodes", "services"))[0],
        make.definition("Widget", { size: { type: "integer" }, colour: { type: "string" } }),
        withSpec(make.claim("files", "kept"), { resources: { requests: { storage: "2Gi" } } }),
      ],
    },
  ],
  ["the loss of an idle node", "harmless", "node-out-of-use on-lost-node", { lose: "d" }],
  [
    "settings that only a program understands",
    "unknown",
    "image-may-not-work settings-changed resources-may-not-suffice probe-may-fail configuration-changed annotation-may-configure label-may-be-selected custom-resource-created custom-resource-updated custom-resource-deleted local-data-discarded rights-may-be-missed binding-may-be-missed",
    {
      apply: [
        webWith({
          image: "mirror.example.com/app:1.0",
          args: ["--fast"],
          resources: resources("100m", "512Mi"),
          livenessProbe: probe,
        }),
        patched(settings, { data: { a: "2" } }),
        withMetadata(route, { annotations: { "example.com/rewrite": "/" }, labels: { "example.com/shard": "2" } }),
        ...[widget("green"), widget("blue", 2), scratch("app:1.1")],
        make.clusterRights("watcher", "tools", watching("pods"))[0],
      ],
      delete: [widget("red"), forAuditors],
    },
  ],
  [
    "additions that reach what is there",
    "unknown",
    "workload-may-interfere route-may-take-requests network-policy-may-deny limit-may-reject default-class-created webhook-may-reject service-without-pods autoscaler-may-lack-metrics",
    {
      apply: [
        agent("second"),
        withMetadata(route, { name: "rival" }),
        make.networkPolicy("files", { podSelector: { matchLabels: { app: "files" } } }),
        manifest("v1 LimitRange", "limits", {
          spec: { limits: [{ type: "Container", defaultRequest: { cpu: "10m" } }] },
        }),
        priority("default", true),
        withMetadata(guard, { name: "another" }),
        service("later"),
        withSpec(make.autoscaler("scratch", 1, 2), {
          metrics: [
            { type: "Pods", pods: { metric: { name: "jobs" }, target: { type: "AverageValue", averageValue: "1" } } },
          ],
        }),
      ],
    },
  ],
  [
    "removals of what others may need without naming it",
    "unknown",
    "workload-may-be-missed configuration-may-be-missed service-may-be-called",
    { delete: [agent("agent"), spare, service("scratch")] },
  ],
  [
    "a restart of a single pod",
    "brief-gap",
    "endpoint-gap interrupted",
    { apply: [make.statefulSet("db", 1, "disk", { ...inZone("west"), image: "app:1.1" })] },
  ],
  [
    "less protection",
    "degraded",
    "probe-removed made-privileged rollout-stops-all spreading-removed data-unprotected isolation-removed budget-deleted autoscaler-deleted webhook-removed opened-by-binding opened-by-edit",
    {
      apply: [
        withSpec(
          withPod(webWith({ readinessProbe: null, securityContext: { privileged: true } }), {
            topologySpreadConstraints: null,
          }),
          { strategy: { rollingUpdate: { maxUnavailable: "100%" } } },
        ),
        withSpec(db, retention("Delete")),
        forEverybody("everybody"),
        forEverybody("readers"),
      ],
      delete: [isolation, budget, autoscaler, guard],
    },
  ],
  [
    "less capacity",
    "degraded",
    "scaled-down autoscaler-capped budget-emptied rejected blocked pending new-problem",
    {
      apply: [
        webWith({}, 1),
        make.autoscaler("web", 1, 1),
        withSpec(budget, { minAvailable: 0 }),
        withSpec(service("invalid"), { type: "Other" }),
        deployment("huge", 1, { cpu: "9" }),
        deployment("nobody", 1, { pod: { serviceAccountName: "nobody" } }),
      ],
    },
  ],
  [
    "what stops working",
    "outage",
    "stops-working no-endpoints no-ready-pod way-in-closed host-removed program-loses-rights",
    {
      apply: [
        withSpec(db, { replicas: 0 }),
        withSpec(balancer, { type: "NodePort" }),
        make.ingress("web", ["shop.example.com"], edge),
        patched(watcherRole, { rules: [] }),
      ],
    },
  ],
  [
    "what is deleted while in use",
    "outage",
    "exposed-service-deleted route-deleted workload-swept-away program-loses-binding",
    { delete: [balancer, route, manifest("v1 Namespace", "old"), watcherBinding] },
  ],
  [
    "what loses its data or its controller",
    "outage",
    "claim-abandoned workload-starts-empty controller-removed dns-service-deleted class-without-controller service-shared",
    {
      apply: [
        deployment("files", 1),
        make.statefulSet("renamed", 1, "disk"),
        withSpec(route, { ingressClassName: "other" }),
        withSpec(make.job("migration"), { template: { metadata: { labels: { app: "web" } } } }),
      ],
      delete: [db, ...make.within("tools", operator[1]), ...make.within("kube-system", dns)],
    },
  ],
  [
    "changes that go one step too far",
    "outage",
    "still-named workload-pruned fewer-ready-pods",
    {
      apply: [
        withSpec(
          withPod(
            webWith({
              readinessProbe: { ...probe, failureThreshold: 1_000_000 },
              imagePullPolicy: "Never",
              resources: resources("50m", "1Gi"),
              ports: [
                { name: "http", containerPort: 80 },
                { name: "host", containerPort: 81, hostPort: 81 },
              ],
            }),
            { terminationGracePeriodSeconds: 86_400 },
          ),
          { replicas: null },
        ),
        withSpec(idleDb, { minReadySeconds: 1_000 }),
        withSpec(balancer, { ports: [{ ...httpPort, name: "other", port: 81 }] }),
        withMetadata(balancer, { name: "second" }),
        manifest("coordination.k8s.io/v1 Lease", "leader", { spec: { holderIdentity: "nobody" } }),
        ...make.within("kube-system", spare),
        patched(make.definition("Widget"), {
          metadata: { name: "others.example.com" },
          spec: { names: { plural: "others" } },
        }),
        make.definition("Widget", { size: { type: "string" } }),
        withSpec(metricsApi("new.example.com"), { service: { name: "nothing" } }),
        make.budget("db", { minAvailable: 1 }),
        make.claim("nowhere", "missing"),
        withSpec(make.claim("files", "kept"), { resources: { requests: { storage: "1Ti" } } }),
        ...make.within("old", make.quota({ pods: "5" })),
      ],
      delete: [
        settings,
        make.quota({}),
        make.storageClass("disk"),
        metricsApi("metrics.k8s.io"),
        ...make.within("tools", operator[0]),
        ...make.within("old", files, deployment("app", 2)),
      ],
    },
  ],
  [
    "the deletion of the cluster's own namespace",
    "outage",
    "workload-swept-away",
    { delete: [manifest("v1 Namespace", "kube-node-lease")] },
    [make.node("a", "east"), ...make.namespaceWith("kube-node-lease", deployment("agent", 1))],
  ],
  ["the loss of a zone with a volume", "outage", "volume-unreachable", { lose: "west" }],
  ["the loss of the control plane", "outage", "control-plane-lost", { lose: "c" }],
  ["a drain of the only control plane", "unknown", "control-plane-needs-node", { drain: "c" }],
  [
    "what destroys data",
    "data-lost",
    "volume-destroyed custom-resources-destroyed",
    { delete: [db, make.claim("data-db-0", "disk"), make.definition("Widget")] },
  ],
];
