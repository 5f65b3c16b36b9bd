// The healthy application of an incident: a web server, its database, and everything that they depend on.
import type { Manifest, Operator } from "./operator.ts";

/** Parts that only some incidents have. */
export const features = ["quota", "limit-range", "policy", "network-policy", "webhook", "storage"] as const;
export type Feature = (typeof features)[number];

export type Shape = {
  readonly workload: "Deployment" | "StatefulSet";
  readonly features: readonly Feature[];
  readonly hasReadinessProbe: boolean;
  /** Whether the server exits when it loses its database or its permissions, or only fails its probe. */
  readonly exitsOnError: boolean;
  /** Whether it writes a termination message. Most programs do not. */
  readonly explainsExit: boolean;
  /** Whether it stays ready without its database, as a server does whose probe checks nothing but its port. */
  readonly ignoresDatabase?: boolean;
};

export const registry = "registry.example";
export const serverPort = 8080;
export const databasePort = 5432;
export const password = "correct horse";
export const certificate = (name: string): string =>
  `-----BEGIN CERTIFICATE-----\n${btoa(name)}\n-----END CERTIFICATE-----\n`;
export const webhookCa = certificate("the webhook's CA");
export const configFile = "listen = 8080\nthreads = 4\ncache = on\n";
export const probe = { httpGet: { port: serverPort }, periodSeconds: 3, failureThreshold: 2 };
export const readRule = { apiGroups: [""], resources: ["configmaps"], verbs: ["get", "watch"] };
export const podRule = { apiGroups: [""], apiVersions: ["v1"], operations: ["CREATE"], resources: ["pods"] };
export const inShop = { matchLabels: { "kubernetes.io/metadata.name": "shop" } };
export const fromWeb = {
  from: [{ podSelector: { matchLabels: { role: "client" } } }],
  ports: [{ port: databasePort }],
};
export const ownerRule = { expression: "!has(object.spec.nodeSelector) || 'owner' in object.metadata.labels" };
export const imageRule = { expression: "object.spec.containers.all(c, c.image.startsWith(params.data.prefix))" };

export function manifest(kind: string, name: string, fields: object = {}): Manifest {
  const [own, namespace] = name.split("/").reverse();
  return { kind, metadata: { name: own, ...(namespace === undefined ? {} : { namespace }) }, ...fields };
}

export function registryLogin(secret: string): object {
  const auths = { [registry]: { username: "shop", password: secret } };
  return { stringData: { ".dockerconfigjson": JSON.stringify({ auths }) } };
}

/** A workload that only runs. */
export function deployment(
  name: string,
  { replicas = 1, cpu = "100m", spec = {}, container: own = {} } = {},
): Manifest {
  const labels = { app: name.split("/").at(-1) };
  const container = { name: "main", image: "public.example/idle:1", resources: { requests: { cpu } }, ...own };
  const template = { metadata: { labels }, spec: { containers: [container], ...spec } };
  return manifest("Deployment", name, { spec: { replicas, selector: { matchLabels: labels }, template } });
}

export function service(name: string, port: number): Manifest {
  return manifest("Service", name, {
    spec: { selector: { app: name.split("/").at(-1) }, ports: [{ name: "main", port }] },
  });
}

export function claimSpec(storageClassName: string): object {
  return { spec: { storageClassName, accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } } };
}

export function storageClass(provisioner: string): Manifest {
  return manifest("StorageClass", "fast", { provisioner, volumeBindingMode: "Immediate" });
}

export function webhook(name: string, path: string, fields: object = {}): object {
  const clientConfig = { service: { namespace: "platform", name: "gate", path }, caBundle: btoa(webhookCa) };
  const common = { sideEffects: "None", admissionReviewVersions: ["v1"], namespaceSelector: inShop, rules: [podRule] };
  return { name, clientConfig, ...common, ...fields };
}

export function policy(name: string, validations: readonly object[], spec: object = {}): Manifest {
  const matchConstraints = { resourceRules: [podRule], objectSelector: { matchLabels: { app: "web" } } };
  return manifest("ValidatingAdmissionPolicy", name, { spec: { matchConstraints, validations, ...spec } });
}

export function binding(name: string, action: string, spec: object = {}): Manifest {
  return manifest("ValidatingAdmissionPolicyBinding", name, {
    spec: { policyName: name, validationActions: [action], ...spec },
  });
}

export function networkPolicy(name: string, spec: object): Manifest {
  return manifest("NetworkPolicy", name, { spec: { podSelector: {}, ...spec } });
}

/** Everything but the web server, which should find it ready. */
export async function installDependencies(admin: Operator, shape: Shape, localProvisioner: string): Promise<void> {
  const has = (feature: Feature, ...manifests: readonly Manifest[]) =>
    shape.features.includes(feature) ? manifests : [];
  await admin.patchNodes({ metadata: { labels: { pool: "apps" } } });
  await admin.create(
    manifest("Namespace", "shop"),
    manifest("PriorityClass", "shop", { value: 100 }),
    manifest("ConfigMap", "settings", { data: { DB_HOST: "db", WORKERS: "4", LOG_LEVEL: "info" } }),
    manifest("ConfigMap", "files", { data: { "app.conf": configFile, currency: "EUR" } }),
    manifest("Secret", "credentials", { stringData: { password, note: "rotate yearly" } }),
    manifest("Secret", "db-users", { stringData: { shop: password } }),
    manifest("Secret", "registry", { type: "kubernetes.io/dockerconfigjson", ...registryLogin(password) }),
    manifest("ServiceAccount", "web", { imagePullSecrets: [{ name: "registry" }] }),
    manifest("Role", "web", { rules: [readRule] }),
    manifest("RoleBinding", "web", {
      roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "Role", name: "web" },
      subjects: [{ kind: "ServiceAccount", name: "web", namespace: "shop" }],
    }),
    service("db", databasePort),
    deployment("db", { container: { ports: [{ containerPort: databasePort }] } }),
    ...has("quota", manifest("ResourceQuota", "team", { spec: { hard: { pods: "12", "requests.cpu": "6" } } })),
    ...has(
      "limit-range",
      manifest("LimitRange", "sizes", { spec: { limits: [{ type: "Container", max: { memory: "2Gi" } }] } }),
    ),
    ...has(
      "policy",
      manifest("ConfigMap", "images", { data: { prefix: registry } }),
      policy("standards", [ownerRule, imageRule], { paramKind: { apiVersion: "v1", kind: "ConfigMap" } }),
      binding("standards", "Deny", {
        paramRef: { name: "images", namespace: "shop", parameterNotFoundAction: "Deny" },
      }),
    ),
    ...has(
      "network-policy",
      networkPolicy("closed", { podSelector: { matchLabels: { app: "db" } } }),
      networkPolicy("db", { podSelector: { matchLabels: { app: "db" } }, ingress: [fromWeb] }),
    ),
    ...has("webhook", manifest("Namespace", "platform"), service("platform/gate", 443), deployment("platform/gate")),
    ...has("storage", storageClass(localProvisioner)),
    ...(shape.workload === "Deployment"
      ? has("storage", manifest("PersistentVolumeClaim", "data", claimSpec("fast")))
      : []),
  );
}

export async function installServer(admin: Operator, shape: Shape): Promise<void> {
  if (shape.features.includes("webhook"))
    await admin.create(
      manifest("ValidatingWebhookConfiguration", "gate", { webhooks: [webhook("gate.example.com", "/allow")] }),
    );
  const hasStorage = shape.features.includes("storage");
  const isSet = shape.workload === "StatefulSet";
  const container = {
    name: "web",
    image: `${registry}/web:1`,
    imagePullPolicy: "Always",
    command: ["/server"],
    args: ["--port=8080"],
    ports: [{ name: "http", containerPort: serverPort }],
    envFrom: [{ configMapRef: { name: "settings" } }],
    env: [
      { name: "REGION", value: "north" },
      { name: "CURRENCY", valueFrom: { configMapKeyRef: { name: "files", key: "currency" } } },
      { name: "DB_PASSWORD", valueFrom: { secretKeyRef: { name: "credentials", key: "password" } } },
    ],
    resources: { requests: { cpu: "200m", memory: "64Mi" }, limits: { memory: "512Mi" } },
    volumeMounts: [
      { name: "files", mountPath: "/etc/app" },
      ...(hasStorage ? [{ name: "data", mountPath: "/data" }] : []),
    ],
    ...(shape.hasReadinessProbe ? { readinessProbe: probe } : {}),
  };
  const template = {
    metadata: { labels: { app: "web", track: "stable", role: "client", owner: "shop" } },
    spec: {
      serviceAccountName: "web",
      priorityClassName: "shop",
      nodeSelector: { pool: "apps" },
      containers: [container],
      volumes: [
        { name: "files", configMap: { name: "files", items: [{ key: "app.conf", path: "app.conf" }] } },
        ...(hasStorage && !isSet ? [{ name: "data", persistentVolumeClaim: { claimName: "data" } }] : []),
      ],
    },
  };
  const claims =
    hasStorage && isSet ? { volumeClaimTemplates: [{ metadata: { name: "data" }, ...claimSpec("fast") }] } : {};
  await admin.create(
    manifest("Service", "web", {
      spec: { selector: { app: "web", track: "stable" }, ports: [{ port: 80, targetPort: "http" }] },
    }),
    manifest(shape.workload, "web", {
      spec: { replicas: 2, selector: { matchLabels: { app: "web" } }, template, ...claims },
    }),
  );
}
