// Whom strangers and workers trust: the ConfigMap kube-public/cluster-info says it, with all authorities that are good now.
// Control-plane machines keep it up to date, workers take it from there.
import { existsSync, readFileSync } from "node:fs";
import { resources } from "@keelson/api";
import type { ApiClient } from "@keelson/control";
import { writeWhole } from "@keelson/adapters/whole-file";
import { parse, stringify } from "yaml";
import { apiWithToken, refused } from "../api/api-access.ts";
import type { MachineFiles } from "../files.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";
import { frontUrl } from "./kubeconfigs.ts";

const clusterInfo = "kube-public/cluster-info";

export async function publishTrust(client: ApiClient, ca: string): Promise<void> {
  const known = await client.get(resources.configmaps, clusterInfo);
  if (!known.ok) {
    if (known.status.code === 404) return; // nobody is to join
    throw refused(clusterInfo, known.status);
  }
  const text = known.object.data?.["kubeconfig"] ?? "";
  const kubeconfig = withAuthority(text, ca);
  if (kubeconfig === text) return;
  const updated = await client.patch(resources.configmaps, clusterInfo, { data: { kubeconfig } }, { type: "merge" });
  if (!updated.ok) throw refused(clusterInfo, updated.status);
}

/** Everybody may read it, and who answers is known by the authorities that were trusted before. */
export async function followTrust(files: MachineFiles, settings: MachineSettings): Promise<void> {
  const known = readFileSync(files.pki("ca.crt"), "utf8");
  const client = apiWithToken(frontUrl(settings), known, undefined);
  try {
    const found = await client.get(resources.configmaps, clusterInfo);
    if (!found.ok) throw refused(clusterInfo, found.status);
    const ca = authorityIn(found.object.data?.["kubeconfig"] ?? "");
    if (ca === undefined) return;
    writeWhole(files.pki("ca.crt"), ca);
    for (const path of ["kubelet", "bootstrap-kubelet"].map(files.kubeconfig))
      if (existsSync(path)) writeWhole(path, withAuthority(readFileSync(path, "utf8"), ca));
  } finally {
    client.close();
  }
}

type Kubeconfig = { readonly clusters?: readonly { readonly cluster: Record<string, unknown> }[] };

const field = "certificate-authority-data";

export function authorityIn(kubeconfig: string): string | undefined {
  const value = (parse(kubeconfig) as Kubeconfig | null)?.clusters?.[0]?.cluster[field];
  return typeof value === "string" ? Buffer.from(value, "base64").toString("utf8") : undefined;
}

/** The same text when nothing changes; one that names a file has nothing to change. */
export function withAuthority(kubeconfig: string, ca: string): string {
  const known = authorityIn(kubeconfig);
  if (known === undefined || known === ca) return kubeconfig;
  const config = parse(kubeconfig) as Kubeconfig;
  const data = Buffer.from(ca).toString("base64");
  const clusters = config.clusters?.map((one) => ({ ...one, cluster: { ...one.cluster, [field]: data } }));
  return stringify({ ...config, clusters });
}
