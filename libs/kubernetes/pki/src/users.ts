// The Kubernetes users that components authenticate as.

/** By component. `admin` is that of a local cluster; on machines it has a group that can be revoked. */
export const componentUsers = {
  admin: { commonName: "kubernetes-admin", organizations: ["system:masters"] },
  scheduler: { commonName: "system:kube-scheduler" },
  "controller-manager": { commonName: "system:kube-controller-manager" },
  proxy: { commonName: "system:kube-proxy" },
  dns: { commonName: "system:kube-dns" },
  ingress: { commonName: "system:ingress" },
  "pod-network": { commonName: "system:pod-network" },
} as const;

/** The user of node `name`. */
export function nodeUser(name: string): { commonName: string; organizations: readonly string[] } {
  return { commonName: `system:node:${name}`, organizations: ["system:nodes"] };
}

/** Only a local cluster with its own cloud provider has it. Clouds' own manifests use `system:cloud-controller-manager`. */
export const cloudControllerUser = { commonName: "system:keelson-cloud-controller-manager" } as const;
