// The API objects that joining machines need: RBAC rules, the cluster-info ConfigMap and the cluster settings.
import {
  type ClusterRole,
  type ClusterRoleBinding,
  jsonEqual,
  keyOf,
  nodeNetworkSigner,
  nodeNetworkUsers,
  type ObjectLike,
  resources,
  type ResourceType,
  type Role,
  type RoleBinding,
} from "@keelson/api";
import type { ApiClient } from "@keelson/control";
import { stringify } from "yaml";
import type { ClusterSettings } from "../settings/machine-settings.ts";
import { put, refused } from "./api-access.ts";
import { joinGroup } from "./join-token.ts";
import { sharedSecretName } from "./shared-secrets.ts";

export const configMapName = "kubeadm-config";
const rbac = "rbac.authorization.k8s.io";
const nodesGroup = "system:nodes";

function forGroup(name: string, role: string, group: string): ClusterRoleBinding {
  return {
    apiVersion: `${rbac}/v1`,
    kind: "ClusterRoleBinding",
    metadata: { name },
    roleRef: { apiGroup: rbac, kind: "ClusterRole", name: role },
    subjects: [{ apiGroup: rbac, kind: "Group", name: group }],
  };
}

const getNodes = "kubeadm:get-nodes";
const archiveReader = "keelson:image-archive-reader";
const networkApprover = "keelson:node-network-approver";

const clusterRoles: readonly ClusterRole[] = [
  {
    apiVersion: `${rbac}/v1`,
    kind: "ClusterRole",
    metadata: { name: archiveReader },
    rules: [{ nonResourceURLs: ["/image-archives/*"], verbs: ["get"] }],
  },
  {
    apiVersion: `${rbac}/v1`,
    kind: "ClusterRole",
    metadata: { name: getNodes },
    rules: [{ apiGroups: [""], resources: ["nodes"], verbs: ["get"] }],
  },
  {
    apiVersion: `${rbac}/v1`,
    kind: "ClusterRole",
    metadata: { name: networkApprover },
    rules: [
      {
        apiGroups: ["certificates.k8s.io"],
        resources: ["signers"],
        resourceNames: [nodeNetworkSigner],
        verbs: ["approve"],
      },
    ],
  },
];

/** Those that start with `kubeadm:` are as kubeadm's; the others are for loaded images, and the pod network and proxy of workers. */
const bindings: readonly ClusterRoleBinding[] = [
  forGroup("kubeadm:kubelet-bootstrap", "system:node-bootstrapper", joinGroup),
  forGroup(getNodes, getNodes, joinGroup),
  forGroup(
    "kubeadm:node-autoapprove-bootstrap",
    "system:certificates.k8s.io:certificatesigningrequests:nodeclient",
    joinGroup,
  ),
  forGroup(
    "kubeadm:node-autoapprove-certificate-rotation",
    "system:certificates.k8s.io:certificatesigningrequests:selfnodeclient",
    nodesGroup,
  ),
  forGroup(archiveReader, archiveReader, nodesGroup),
  forGroup("keelson:worker-proxy", "system:node-proxier", nodeNetworkUsers["kube-proxy"].group),
  forGroup("keelson:worker-pod-network", "system:pod-network", nodeNetworkUsers["pod-network"].group),
  {
    ...forGroup(networkApprover, networkApprover, ""),
    subjects: [{ apiGroup: rbac, kind: "User", name: "system:kube-controller-manager" }],
  },
];

/** kubeadm's manual has administrators delete these to harden a cluster, so they are not created again. */
const optional: ReadonlySet<string> = new Set([
  "kubeadm:node-autoapprove-bootstrap",
  "kubeadm:node-autoapprove-certificate-rotation",
  "kubeadm:bootstrap-signer-clusterinfo",
]);

type Readable = {
  readonly name: string;
  readonly namespace: string;
  readonly resource: "configmaps" | "endpoints" | "secrets";
  readonly object: string;
  /** Default: get. */
  readonly verbs?: readonly string[];
  readonly subject: { readonly kind: "Group" | "User"; readonly name: string };
};

const readable: readonly Readable[] = [
  {
    name: "kubeadm:bootstrap-signer-clusterinfo",
    namespace: "kube-public",
    resource: "configmaps",
    object: "cluster-info",
    subject: { kind: "User", name: "system:anonymous" },
  },
  {
    name: "kubeadm:nodes-kubeadm-config",
    namespace: "kube-system",
    resource: "configmaps",
    object: configMapName,
    subject: { kind: "Group", name: joinGroup },
  },
  {
    name: "kubeadm:kubeadm-certs",
    namespace: "kube-system",
    resource: "secrets",
    object: sharedSecretName,
    subject: { kind: "Group", name: joinGroup },
  },
  {
    // Each machine's agent follows the API servers with its kubelet's credential.
    name: "keelson:api-server-endpoints",
    namespace: "default",
    resource: "endpoints",
    object: "kubernetes",
    verbs: ["get", "list", "watch"],
    subject: { kind: "Group", name: nodesGroup },
  },
  {
    name: "keelson:images",
    namespace: "kube-system",
    resource: "configmaps",
    object: "keelson-images",
    subject: { kind: "Group", name: nodesGroup },
  },
  {
    name: "keelson:registries",
    namespace: "kube-system",
    resource: "secrets",
    object: "keelson-registries",
    subject: { kind: "Group", name: nodesGroup },
  },
];

function mayRead({
  name,
  namespace,
  resource,
  object,
  verbs = ["get"],
  subject,
}: Readable): readonly [Role, RoleBinding] {
  const metadata = { name, namespace };
  return [
    {
      apiVersion: `${rbac}/v1`,
      kind: "Role",
      metadata,
      rules: [{ apiGroups: [""], resources: [resource], resourceNames: [object], verbs: [...verbs] }],
    },
    {
      apiVersion: `${rbac}/v1`,
      kind: "RoleBinding",
      metadata,
      roleRef: { apiGroup: rbac, kind: "Role", name },
      subjects: [{ apiGroup: rbac, ...subject }],
    },
  ];
}

type RbacObject = ObjectLike & { readonly rules?: unknown; readonly subjects?: unknown };

async function forEachObject(
  visit: <T extends RbacObject>(type: ResourceType<T>, object: T) => Promise<void>,
): Promise<void> {
  for (const role of clusterRoles) await visit(resources.clusterroles, role);
  for (const binding of bindings) await visit(resources.clusterrolebindings, binding);
  for (const [role, binding] of readable.map(mayRead)) {
    await visit(resources.roles, role);
    await visit(resources.rolebindings, binding);
  }
}

/** Writes all RBAC objects of the installer. */
export async function allowJoining(client: ApiClient): Promise<void> {
  await forEachObject((type, object) => put(client, type, object));
}

/**
 * Creates the RBAC objects that are missing, and adds missing rules and subjects to the others. As with the API server's own
 * roles, what an administrator added stays, and the annotation `rbac.authorization.kubernetes.io/autoupdate: "false"` opts out.
 */
export async function reconcileRbac(client: ApiClient): Promise<void> {
  await forEachObject(async (type, object) => {
    const key = keyOf(object);
    if (optional.has(object.metadata?.name ?? "")) return;
    const found = await client.get(type, key);
    if (!found.ok && found.status.code !== 404) throw refused(key, found.status);
    if (!found.ok) return await put(client, type, object);
    if (found.object.metadata?.annotations?.["rbac.authorization.kubernetes.io/autoupdate"] === "false") return;
    const field = object.rules === undefined ? "subjects" : "rules";
    const held = (found.object[field] ?? []) as readonly unknown[];
    const missing = (object[field] as readonly unknown[]).filter((one) => !held.some((has) => jsonEqual(has, one)));
    if (missing.length === 0) return;
    const updated = await client.update(type, { ...found.object, [field]: [...held, ...missing] });
    if (!updated.ok) throw refused(key, updated.status);
  });
}

/**
 * Publishes the API endpoint and CA for discovery. The controller manager signs it with each token, so a token's holder
 * can verify it.
 */
export async function publishClusterInfo(client: ApiClient, server: string, ca: string): Promise<void> {
  const kubeconfig = stringify({
    apiVersion: "v1",
    kind: "Config",
    clusters: [{ name: "", cluster: { server, "certificate-authority-data": Buffer.from(ca).toString("base64") } }],
    contexts: [],
    users: [],
    "current-context": "",
    preferences: {},
  });
  await put(client, resources.configmaps, {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { name: "cluster-info", namespace: "kube-public" },
    data: { kubeconfig },
  });
}

/** Publishes the settings that all machines share. */
export async function publishSettings(client: ApiClient, cluster: ClusterSettings): Promise<void> {
  const { podSubnet, serviceSubnet, dnsDomain, clusterName, controlPlaneEndpoint, certSANs } = cluster;
  const configuration = {
    apiVersion: "kubeadm.k8s.io/v1beta4",
    kind: "ClusterConfiguration",
    clusterName,
    ...(controlPlaneEndpoint === undefined ? {} : { controlPlaneEndpoint }),
    apiServer: { certSANs: [...certSANs] },
    networking: { dnsDomain, podSubnet, serviceSubnet },
  };
  await put(client, resources.configmaps, {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { name: configMapName, namespace: "kube-system" },
    data: { ClusterConfiguration: stringify(configuration), keelson: JSON.stringify(cluster) },
  });
}
