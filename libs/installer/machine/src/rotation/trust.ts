// The cluster CA's trust bundle is published in the ConfigMap kube-public/cluster-info. Control-plane machines keep it up to
// date, and workers follow it.
import { existsSync, readFileSync } from "node:fs";
import { writeWhole } from "@keelson/adapters/whole-file";
import { resources } from "@keelson/api";
import type { ApiClient } from "@keelson/control";
import { parse, stringify } from "yaml";
import { apiAt, refused } from "../api/api-access.ts";
import type { MachineFiles } from "../files.ts";
import { frontUrl } from "../pki/kubeconfigs.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";

const clusterInfo = "kube-public/cluster-info";
/** The users of a worker that have a kubeconfig. */
const workerUsers = ["kubelet", "bootstrap-kubelet", "pod-network", "kube-proxy"];

export async function publishTrust(client: ApiClient, ca: string): Promise<void> {
  const known = await client.get(resources.configmaps, clusterInfo);
  if (!known.ok) {
    if (known.status.code === 404) return; // joining is not set up
    throw refused(clusterInfo, known.status);
  }
  const text = known.object.data?.["kubeconfig"] ?? "";
  const kubeconfig = withCa(text, ca);
  if (kubeconfig === text) return;
  const updated = await client.patch(resources.configmaps, clusterInfo, { data: { kubeconfig } }, { type: "merge" });
  if (!updated.ok) throw refused(clusterInfo, updated.status);
}

/** Anyone may read the ConfigMap. The server is verified with the current trust bundle. */
export async function followTrust(files: MachineFiles, settings: MachineSettings): Promise<void> {
  const client = apiAt([frontUrl(settings)], { ca: readFileSync(files.pki("ca.crt"), "utf8") });
  try {
    const found = await client.get(resources.configmaps, clusterInfo);
    if (!found.ok) throw refused(clusterInfo, found.status);
    const ca = caIn(found.object.data?.["kubeconfig"] ?? "");
    if (ca !== undefined) writeWorkerTrust(files, ca);
  } finally {
    client.close();
  }
}

export function writeWorkerTrust(files: MachineFiles, ca: string): void {
  writeWhole(files.pki("ca.crt"), ca);
  for (const path of workerKubeconfigs(files)) writeWhole(path, withCa(readFileSync(path, "utf8"), ca));
}

export function workerKubeconfigs(files: MachineFiles): readonly string[] {
  return workerUsers.map(files.kubeconfig).filter(existsSync);
}

type Kubeconfig = { readonly clusters?: readonly { readonly cluster: Record<string, unknown> }[] };

const field = "certificate-authority-data";

export function caIn(kubeconfig: string): string | undefined {
  const value = (parse(kubeconfig) as Kubeconfig | null)?.clusters?.[0]?.cluster[field];
  return typeof value === "string" ? Buffer.from(value, "base64").toString("utf8") : undefined;
}

/** Returns the same text when it has this bundle already, or names a file instead of embedding one. */
export function withCa(kubeconfig: string, ca: string): string {
  const known = caIn(kubeconfig);
  if (known === undefined || known === ca) return kubeconfig;
  const config = parse(kubeconfig) as Kubeconfig;
  const data = Buffer.from(ca).toString("base64");
  const clusters = config.clusters?.map((one) => ({ ...one, cluster: { ...one.cluster, [field]: data } }));
  return stringify({ ...config, clusters });
}
