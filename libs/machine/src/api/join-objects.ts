// What the API has to hold so that machines can join: who may ask for what, and how the cluster is known to strangers.
import { type ClusterRoleBinding, resources, type Role, type RoleBinding } from "@keelson/api";
import type { ApiClient } from "@keelson/control";
import { stringify } from "yaml";
import type { ClusterSettings } from "../settings/machine-settings.ts";
import { put } from "./api-access.ts";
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

/** Names as kubeadm's; the last two let a node run its network and its proxy as itself. */
const bindings: readonly ClusterRoleBinding[] = [
  forGroup("kubeadm:kubelet-bootstrap", "system:node-bootstrapper", joinGroup),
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
  forGroup("keelson:node-proxier", "system:node-proxier", nodesGroup),
  forGroup("keelson:pod-network", "system:pod-network", nodesGroup),
];

type Readable = {
  readonly name: string;
  readonly namespace: string;
  readonly resource: "configmaps" | "secrets";
  readonly object: string;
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
];

function mayRead({ name, namespace, resource, object, subject }: Readable): readonly [Role, RoleBinding] {
  const metadata = { name, namespace };
  return [
    {
      apiVersion: `${rbac}/v1`,
      kind: "Role",
      metadata,
      rules: [{ apiGroups: [""], resources: [resource], resourceNames: [object], verbs: ["get"] }],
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

export async function allowJoining(client: ApiClient): Promise<void> {
  for (const binding of bindings) await put(client, resources.clusterrolebindings, binding);
  for (const [role, binding] of readable.map(mayRead)) {
    await put(client, resources.roles, role);
    await put(client, resources.rolebindings, binding);
  }
}

/** How strangers find the API and learn its authority. A token's holder can tell that it is genuine: the controller manager signs it. */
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

/** What every machine of the cluster has to know. */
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
