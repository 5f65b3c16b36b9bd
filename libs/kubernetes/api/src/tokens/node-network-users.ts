// The users of a worker's pod network and proxy. Each node has its own pair, so that a credential can be traced to its node
// and limited to it. A node obtains their certificates with its kubelet's credential.

export type NodeNetworkUser = {
  /** The user name is this followed by the node's name. */
  readonly prefix: string;
  /** RBAC binds this group. */
  readonly group: string;
};

/** By the name of the process and of its kubeconfig. */
export const nodeNetworkUsers = {
  "pod-network": { prefix: "system:pod-network:", group: "system:pod-networks" },
  "kube-proxy": { prefix: "system:kube-proxy:", group: "system:node-proxiers" },
} as const satisfies Record<string, NodeNetworkUser>;

/** The signer that their certificates are requested from. */
export const nodeNetworkSigner = "kubernetes.io/kube-apiserver-client";
