// The objects of the recorded cluster.
export const image = "keelson.local/web:1";
export const password = "correct-horse-battery";

const inShop = (name: string) => ({ name, namespace: "shop" });
const rbac = "rbac.authorization.k8s.io";

function account(name: string, kind: "RoleBinding" | "ClusterRoleBinding", role: string): readonly object[] {
  return [
    { apiVersion: "v1", kind: "ServiceAccount", metadata: inShop(name) },
    {
      apiVersion: `${rbac}/v1`,
      kind,
      metadata: inShop(name),
      roleRef: { apiGroup: rbac, kind: "ClusterRole", name: role },
      subjects: [{ kind: "ServiceAccount", ...inShop(name) }],
    },
  ];
}

/** `reader` may read everything, `viewer` the namespace without its Secrets, and `editor` may also change that. */
export const shop: readonly object[] = [
  { apiVersion: "v1", kind: "Namespace", metadata: { name: "shop" } },
  {
    apiVersion: `${rbac}/v1`,
    kind: "ClusterRole",
    metadata: { name: "read-all" },
    rules: [{ apiGroups: ["*"], resources: ["*"], verbs: ["get", "list", "watch"] }],
  },
  ...account("reader", "ClusterRoleBinding", "read-all"),
  ...account("viewer", "RoleBinding", "view"),
  ...account("editor", "RoleBinding", "edit"),
  { apiVersion: "v1", kind: "Secret", metadata: inShop("database"), stringData: { password } },
  {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: inShop("web"),
    spec: {
      replicas: 2,
      selector: { matchLabels: { app: "web" } },
      template: { metadata: { labels: { app: "web" } }, spec: { containers: [{ name: "web", image }] } },
    },
  },
];

/** No server stands behind it. */
export const brokenApi = {
  apiVersion: "apiregistration.k8s.io/v1",
  kind: "APIService",
  metadata: { name: "v1.down.example.com" },
  spec: {
    group: "down.example.com",
    version: "v1",
    groupPriorityMinimum: 1,
    versionPriority: 1,
    insecureSkipTLSVerify: true,
    service: inShop("none"),
  },
};

export const definition = {
  apiVersion: "apiextensions.k8s.io/v1",
  kind: "CustomResourceDefinition",
  metadata: { name: "widgets.example.com" },
  spec: {
    group: "example.com",
    scope: "Namespaced",
    names: { plural: "widgets", kind: "Widget" },
    versions: [
      {
        name: "v1",
        served: true,
        storage: true,
        schema: { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } },
      },
    ],
  },
};

export const widget = { apiVersion: "example.com/v1", kind: "Widget", metadata: inShop("blue"), spec: { size: 1 } };
