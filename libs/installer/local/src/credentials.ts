// Kubeconfig files of the administrator, the control loops and the nodes.
import { readFileSync } from "node:fs";
import type { Layout } from "@keelson/supervisor";
import { cloudControllerUser, componentUsers, nodeUser, renderKubeconfig } from "@keelson/pki";
import type { ClusterIdentity } from "./cluster-file.ts";
import { ports } from "./layout.ts";
import { machineNetwork } from "./machines/machine-network.ts";
import { apiserverUrls, nodeNames } from "./cluster-addresses.ts";
import { hasKubelets } from "./node-processes.ts";
import { writeWhole } from "@keelson/adapters/whole-file";

/** Writes one kubeconfig per user of the cluster. The admin's names the load balancer, a component's every API server. */
export function writeKubeconfigs(identity: ClusterIdentity, layout: Layout): void {
  const { options } = identity;
  const direct = apiserverUrls(options);
  const fromNodes =
    options.network === undefined ? direct : apiserverUrls(options, machineNetwork(options.network).gateway);
  const write = (file: string, user: string, pair: string, servers: readonly string[]): void => {
    const read = (name: string): string => readFileSync(layout.pki(name), "utf8");
    const text = renderKubeconfig({
      user,
      servers,
      ca: read("cluster-ca.crt"),
      certificate: read(`${pair}.crt`),
      key: read(`${pair}.key`),
    });
    writeWhole(file, text);
  };
  write(layout.adminKubeconfig, componentUsers.admin.commonName, "admin", [
    `https://127.0.0.1:${ports.loadBalancer(options)}`,
  ]);
  for (const component of ["scheduler", "controller-manager"] as const) {
    write(layout.run(`${component}.kubeconfig`), componentUsers[component].commonName, component, direct);
  }
  const cloud = "cloud-controller-manager";
  if (options.cloudProvider === "local")
    write(layout.run(`${cloud}.kubeconfig`), cloudControllerUser.commonName, cloud, direct);
  for (const name of nodeNames(options)) {
    write(layout.run(`${name}.kubeconfig`), nodeUser(name).commonName, `node-${name}`, fromNodes);
  }
  // One process acts for thousands of nodes, which a node certificate would not allow.
  if (!hasKubelets(options)) write(layout.run("nodes.kubeconfig"), componentUsers.admin.commonName, "admin", direct);
  if (options.network === undefined) return;
  for (const component of ["proxy", "pod-network"] as const)
    write(layout.run(`${component}.kubeconfig`), componentUsers[component].commonName, component, fromNodes);
  for (const component of ["dns", "ingress"] as const)
    write(layout.run(`${component}.kubeconfig`), componentUsers[component].commonName, component, direct);
}
