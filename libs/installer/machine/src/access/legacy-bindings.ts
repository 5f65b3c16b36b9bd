// A cluster's stored objects may include two bindings that give every kubelet the roles of the pod network and the proxy.
// Those processes have their own credentials, so the bindings are deleted.
import { resources } from "@keelson/api";
import type { ApiClient } from "@keelson/control";
import { refused } from "../api/api-access.ts";

export const legacyBindings = ["keelson:node-proxier", "keelson:pod-network"] as const;

export async function removeLegacyBindings(client: ApiClient): Promise<void> {
  const type = resources.clusterrolebindings;
  for (const name of legacyBindings) {
    // Reading first keeps a delete request a minute out of the audit log.
    const found = await client.get(type, name);
    const result = found.ok ? await client.delete(type, name) : found;
    if (!result.ok && result.status.code !== 404) throw refused(`to delete ${name}`, result.status);
  }
}
