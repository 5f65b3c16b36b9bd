// The names by which a kubelet with --cloud-provider=external hands its Node over to a cloud controller manager.

export const cloudNode = {
  /** The kubelet registers with it; the cloud's node controller removes it. */
  uninitializedTaint: "node.cloudprovider.kubernetes.io/uninitialized",
  shutdownTaint: "node.cloudprovider.kubernetes.io/shutdown",
  /** The kubelet's --node-ip, with commas. */
  providedIpAnnotation: "alpha.kubernetes.io/provided-node-ip",
} as const;
