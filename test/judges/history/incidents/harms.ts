// The harmful changes: each is one command, of a kind that outages of Kubernetes clusters are commonly traced to.
import { fieldAt, textAt } from "@keelson/api";
import {
  binding,
  certificate,
  claimSpec,
  configFile,
  deployment,
  type Feature,
  fromWeb,
  imageRule,
  manifest,
  networkPolicy,
  ownerRule,
  policy,
  probe,
  readRule,
  registry,
  registryLogin,
  type Shape,
  storageClass,
  webhook,
} from "./application.ts";
import type { Operator } from "./operator.ts";

export type Harm = {
  readonly apply: (operator: Operator) => Promise<void>;
  readonly needs?: Feature;
  readonly shape?: Partial<Shape>;
  /** Harmless changes that would repair it. */
  readonly repairedBy?: readonly string[];
  /** The pods stay healthy, and it is the Service that fails. */
  readonly isOfService?: boolean;
  /** It shows only when a pod is added, and not when one is replaced. */
  readonly needsGrowth?: boolean;
  /** It edits one object, which can be deleted and created again to the same effect. */
  readonly isReplaceable?: boolean;
  /** It leaves the other workloads of the namespace alone. */
  readonly isLocal?: boolean;
  /** It cuts the server off from its database in a way that the cluster's objects show. */
  readonly isOfDatabase?: boolean;
};

const harm = (apply: Harm["apply"], more: Omit<Harm, "apply"> = {}): Harm => ({ apply, ...more });
const ownEdit = { isReplaceable: true, isLocal: true } as const;
const settings = (data: object) => harm((o) => o.patch("ConfigMap", "settings", { data }), ownEdit);
const container = (fields: object, ...repairedBy: string[]) =>
  harm((o) => o.patchContainer(fields), { ...ownEdit, repairedBy });
const pod = (spec: object) => harm((o) => o.patchPod(spec), ownEdit);
const ofDatabase = { isLocal: true, isOfDatabase: true } as const;
const databaseService = (spec: object, ...repairedBy: string[]) =>
  harm((o) => o.patch("Service", "db", { spec }), { ...ofDatabase, isReplaceable: true, repairedBy });
/** The harmless changes that start new pods. */
const rollouts = ["pod-deleted", "restart", "pod-label", "new-release", "new-variable", "verbose-flag", "more-memory"];
const nodeOfServer = (o: Operator): string =>
  textAt(o.get("Pod", o.names("Pod").find((name) => name.startsWith("web-")) ?? ""), "spec", "nodeName");
const removal = (kind: string, name: string) => harm((o) => o.delete(kind, name));
const taint = (effect: string) =>
  harm((o) => o.patchNodes({ spec: { taints: [{ key: "dedicated", value: "batch", effect }] } }), {
    repairedBy: ["soft-taint"],
  });
const withoutLabel = (label: string, more: Omit<Harm, "apply">) =>
  harm((o) => o.patchTemplate({ metadata: { labels: { [label]: null } } }), more);
const needing = (needs: Feature, { apply, ...more }: Harm, ...repairedBy: string[]): Harm => ({
  apply,
  repairedBy,
  ...more,
  needs,
});
const gate = (fields: object) =>
  harm((o) =>
    o.patch("ValidatingWebhookConfiguration", "gate", { webhooks: [{ name: "gate.example.com", ...fields }] }),
  );
const limits = (limit: object) => ({ spec: { limits: [{ type: "Container", ...limit }] } });
const ofDeployment = { shape: { workload: "Deployment" } } as const;

/** Creates a neighbor that leaves the CPU quota room for one more pod of the server, however far that has been scaled. */
function fillQuota(operator: Operator): Promise<void> {
  const servers = Number(fieldAt(operator.get(operator.workload, "web"), "spec", "replicas"));
  // The quota has 6 cores, a server requests 200m and the database 100m. The quota's status lags after a rollout.
  const freeMillicores = 6_000 - 200 * servers - 100;
  const replicas = 3;
  const spareMillicores = 250;
  const cpu = `${Math.floor((freeMillicores - spareMillicores) / replicas)}m`;
  return operator.create(deployment("report", { replicas, cpu }));
}
const growingSet = { shape: { workload: "StatefulSet" }, needsGrowth: true, needs: "storage" } as const;
const antiAffinity = [{ topologyKey: "pool", labelSelector: { matchLabels: { app: "web" } } }];

/** By area and name. */
export const harms: Readonly<Record<string, Readonly<Record<string, Harm>>>> = {
  configuration: {
    "unknown-flag": container({ args: ["--port=8080", "--tls"] }, "verbose-flag"),
    "missing-executable": container({ command: ["/bin/server"] }),
    "image-tag-typo": container({ image: `${registry}/web:v2` }, "new-release"),
    "release-crashes": container({ image: `${registry}/web:9-rc` }, "new-release"),
    "variable-invalid": container({ env: [{ name: "REGION", value: "nroth" }] }),
    "variable-removed": container({ env: [{ name: "REGION", $patch: "delete" }] }),
    "memory-limit-lowered": container({ resources: { limits: { memory: "96Mi" } } }, "more-memory"),
    "readiness-port-wrong": container({ readinessProbe: { ...probe, httpGet: { port: 8081 } } }),
    "liveness-port-wrong": container({ livenessProbe: { ...probe, httpGet: { port: 9090 } } }),
    "mount-moved": container({
      volumeMounts: [
        { mountPath: "/etc/app", $patch: "delete" },
        { name: "files", mountPath: "/etc/web" },
      ],
    }),
    "root-forbidden": pod({ securityContext: { runAsNonRoot: true } }),
    "migration-fails": pod({
      initContainers: [
        { name: "migrate", image: "public.example/sql:1", command: ["false"], resources: { requests: { cpu: "10m" } } },
      ],
    }),
    "configmap-name-typo": pod({ volumes: [{ name: "files", configMap: { name: "file" } }] }),
    "setting-invalid": settings({ WORKERS: "four" }),
    "setting-needs-memory": settings({ WORKERS: "64" }),
    "setting-removed": settings({ WORKERS: null }),
    "database-host-typo": settings({ DB_HOST: "dbb" }),
    "configmap-deleted": removal("ConfigMap", "settings"),
    "configmap-key-removed": harm((o) => o.patch("ConfigMap", "files", { data: { currency: null } })),
    "file-syntax-error": harm((o) =>
      o.patch("ConfigMap", "files", { data: { "app.conf": `${configFile}timeout: 5\n` } }),
    ),
  },
  secrets: {
    "password-rotated-alone": harm((o) => o.patch("Secret", "credentials", { stringData: { password: "new" } })),
    "password-rotated-without-restart": harm(
      async (o) => {
        await o.patch("Secret", "credentials", { stringData: { password: "new" } });
        await o.patch("Secret", "db-users", { stringData: { shop: "new" } });
      },
      { shape: { hasReadinessProbe: true, exitsOnError: false }, repairedBy: rollouts, isLocal: true },
    ),
    "secret-deleted": removal("Secret", "credentials"),
    "secret-key-renamed": harm((o) =>
      o.patch("Secret", "credentials", { data: { password: null, PASSWORD: btoa("x") } }),
    ),
    "pull-secret-deleted": removal("Secret", "registry"),
    "pull-secret-wrong": harm((o) => o.patch("Secret", "registry", registryLogin("expired"))),
    "pull-secret-detached": harm((o) => o.patch("ServiceAccount", "web", { imagePullSecrets: null })),
  },
  nodes: {
    "pool-label-removed": harm((o) => o.patchNodes({ metadata: { labels: { pool: null } } })),
    "nodes-tainted": taint("NoSchedule"),
    "nodes-evacuated": taint("NoExecute"),
    "nodes-cordoned": harm((o) => o.patchNodes({ spec: { unschedulable: true } })),
    "selector-typo": pod({ nodeSelector: { pool: "app" } }),
    "request-in-wrong-unit": container(
      { resources: { requests: { memory: "64Gi" }, limits: { memory: "64Gi" } } },
      "more-memory",
    ),
    "anti-affinity-too-wide": pod({
      affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: antiAffinity } },
    }),
    "scaled-beyond-nodes": harm(
      (o) =>
        o.patch(o.workload, "web", {
          spec: {
            replicas: 4,
            template: { spec: { containers: [{ name: "web", resources: { requests: { cpu: "5" } } }] } },
          },
        }),
      { shape: { features: [] }, repairedBy: ["scale"] },
    ),
  },
  quotas: {
    "quota-lowered": needing(
      "quota",
      harm((o) => o.patch("ResourceQuota", "team", { spec: { hard: { pods: "2" } } })),
      "more-quota",
    ),
    "quota-added": harm((o) =>
      o.create(manifest("ResourceQuota", "budget", { spec: { hard: { "requests.cpu": "300m" } } })),
    ),
    "quota-demands-limits": harm((o) =>
      o.create(manifest("ResourceQuota", "budget", { spec: { hard: { "limits.cpu": "50" } } })),
    ),
    "scaled-beyond-quota": needing(
      "quota",
      harm((o) => o.scale(16)),
      "scale",
      "more-quota",
    ),
    "request-beyond-quota": needing("quota", container({ resources: { requests: { cpu: "7" } } })),
    "neighbor-uses-quota": needing("quota", harm(fillQuota, { needsGrowth: true }), "more-quota"),
    "limit-range-lowered": needing(
      "limit-range",
      harm((o) => o.patch("LimitRange", "sizes", limits({ max: { memory: "256Mi" } }))),
      "wider-range",
    ),
    "default-limit-below-request": harm((o) =>
      o.create(manifest("LimitRange", "defaults", limits({ default: { cpu: "100m" } }))),
    ),
  },
  policies: {
    "pod-security-enforced": harm((o) =>
      o.patch("Namespace", "shop", { metadata: { labels: { "pod-security.kubernetes.io/enforce": "restricted" } } }),
    ),
    "policy-added": harm((o) =>
      o.create(policy("teams", [{ expression: "'team' in object.metadata.labels" }]), binding("teams", "Deny")),
    ),
    "policy-tightened": needing(
      "policy",
      harm((o) =>
        o.patch("ValidatingAdmissionPolicy", "standards", {
          spec: { validations: [ownerRule, imageRule, { expression: "has(object.spec.runtimeClassName)" }] },
        }),
      ),
    ),
    "policy-parameter-changed": needing(
      "policy",
      harm((o) => o.patch("ConfigMap", "images", { data: { prefix: "mirror.example" } })),
    ),
    "policy-parameter-deleted": needing("policy", removal("ConfigMap", "images")),
    "required-label-dropped": withoutLabel("owner", { needs: "policy" }),
    "egress-denied": harm((o) => o.create(networkPolicy("no-egress", { policyTypes: ["Egress"] }))),
    "ingress-denied": harm((o) => o.create(networkPolicy("no-ingress", {})), { shape: { features: [] } }),
    "allowed-port-typo": needing(
      "network-policy",
      harm((o) => o.patch("NetworkPolicy", "db", { spec: { ingress: [{ ...fromWeb, ports: [{ port: 5423 }] }] } })),
    ),
    "allowing-policy-deleted": needing("network-policy", removal("NetworkPolicy", "db")),
    "client-label-dropped": withoutLabel("role", { needs: "network-policy" }),
  },
  webhooks: {
    "webhook-without-server": harm((o) => {
      const clientConfig = { service: { namespace: "audit", name: "audit" } };
      return o.create(
        manifest("ValidatingWebhookConfiguration", "audit", {
          webhooks: [webhook("audit.example.com", "/", { clientConfig })],
        }),
      );
    }),
    "webhook-scaled-to-zero": needing(
      "webhook",
      harm((o) => o.patch("Deployment", "platform/gate", { spec: { replicas: 0 } })),
    ),
    "webhook-uninstalled": needing("webhook", removal("Namespace", "platform")),
    "webhook-service-deleted": needing("webhook", removal("Service", "platform/gate")),
    "webhook-ca-wrong": needing("webhook", gate({ clientConfig: { caBundle: btoa(certificate("another CA")) } })),
    "webhook-denies": needing(
      "webhook",
      harm((o) =>
        o.create(
          manifest("ValidatingWebhookConfiguration", "signatures", {
            webhooks: [webhook("sign.example.com", "/deny")],
          }),
        ),
      ),
    ),
    "sidecar-injected": harm(
      (o) =>
        o.create(
          manifest("MutatingWebhookConfiguration", "agent", { webhooks: [webhook("agent.example.com", "/inject")] }),
        ),
      { shape: { features: ["webhook"] } },
    ),
  },
  rbac: {
    "binding-deleted": removal("RoleBinding", "web"),
    "role-deleted": removal("Role", "web"),
    "verb-removed": harm((o) => o.patch("Role", "web", { rules: [{ ...readRule, verbs: ["get"] }] })),
    "subject-replaced": harm((o) =>
      o.patch("RoleBinding", "web", { subjects: [{ kind: "ServiceAccount", name: "worker", namespace: "shop" }] }),
    ),
    "account-deleted": removal("ServiceAccount", "web"),
    "account-switched": pod({ serviceAccountName: "default", imagePullSecrets: [{ name: "registry" }] }),
    "account-typo": pod({ serviceAccountName: "wbe" }),
  },
  priorities: {
    "class-deleted": removal("PriorityClass", "shop"),
    "class-typo": pod({ priorityClassName: "shops" }),
    preempted: harm((o) =>
      o.create(
        manifest("PriorityClass", "urgent", { value: 1_000 }),
        deployment("default/urgent", { replicas: 2, cpu: "7850m", spec: { priorityClassName: "urgent" } }),
      ),
    ),
  },
  services: {
    "selector-mismatch": harm((o) => o.patch("Service", "web", { spec: { selector: { track: "green" } } }), {
      isOfService: true,
    }),
    "target-port-typo": harm(
      (o) => o.patch("Service", "web", { spec: { ports: [{ port: 80, targetPort: "htpp" }] } }),
      { isOfService: true },
    ),
    "port-renamed": harm((o) => o.patchContainer({ ports: [{ containerPort: 8080, name: "main" }] }), {
      isOfService: true,
    }),
    "selected-label-dropped": withoutLabel("track", { isOfService: true }),
    "scaled-to-zero": harm((o) => o.scale(0), { isOfService: true, repairedBy: ["scale"] }),
    "database-service-deleted": { ...removal("Service", "db"), ...ofDatabase },
    "database-selector-typo": databaseService({ selector: { app: "database" } }),
    "database-port-wrong": databaseService({ ports: [{ port: 5432, targetPort: 3306 }] }),
    "database-protocol-wrong": databaseService({ ports: [{ port: 5432, protocol: "UDP" }] }),
    "database-local-only": {
      ...databaseService({ internalTrafficPolicy: "Local" }, ...rollouts),
      shape: { features: [] },
    },
    "database-scaled-to-zero": harm((o) => o.patch("Deployment", "db", { spec: { replicas: 0 } }), ofDatabase),
    "database-deleted": { ...removal("Deployment", "db"), ...ofDatabase },
  },
  storage: {
    "claim-deleted": needing("storage", { ...removal("PersistentVolumeClaim", "data"), ...ofDeployment }),
    "claim-name-typo": needing("storage", {
      ...pod({ volumes: [{ name: "data", persistentVolumeClaim: { claimName: "date" } }] }),
      ...ofDeployment,
    }),
    "class-name-typo": harm(async (o) => {
      await o.create(manifest("PersistentVolumeClaim", "uploads", claimSpec("fats")));
      await o.patchPod({ volumes: [{ name: "uploads", persistentVolumeClaim: { claimName: "uploads" } }] });
    }),
    "storage-class-deleted": { ...removal("StorageClass", "fast"), ...growingSet },
    "provisioner-replaced": harm(async (o) => {
      await o.delete("StorageClass", "fast");
      await o.create(storageClass("csi.example.com"));
    }, growingSet),
    "volume-node-cordoned": harm((o) => o.patch("Node", nodeOfServer(o), { spec: { unschedulable: true } }), {
      needs: "storage",
      ...ofDeployment,
    }),
    "volume-node-deleted": harm((o) => o.retireNode(nodeOfServer(o)), { needs: "storage", ...ofDeployment }),
  },
};
