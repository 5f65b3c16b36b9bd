// Earlier releases run a node's pod network and proxy with the kubelet's credential, and bind their roles to all nodes.
// Those bindings are deleted once every Node reports that it has dedicated credentials, and are never created again.
import { resources } from "@keelson/api";
import type { ApiClient } from "@keelson/control";
import { refused } from "../api/api-access.ts";

/** Set to "true" on a Node by its machine's agent. */
export const ownCredentialsAnnotation = "keelson.dev/own-network-credentials";

export const legacyBindings = ["keelson:node-proxier", "keelson:pod-network"] as const;

/** Returns the names of the nodes that the bindings are kept for; none once they are gone. */
export async function removeLegacyBindings(client: ApiClient): Promise<readonly string[]> {
  const type = resources.clusterrolebindings;
  const present: string[] = [];
  for (const name of legacyBindings) {
    const found = await client.get(type, name);
    if (found.ok) present.push(name);
    else if (found.status.code !== 404) throw refused(name, found.status);
  }
  if (present.length === 0) return [];
  const nodes = await client.list(resources.nodes);
  if (!nodes.ok) throw refused("the list of nodes", nodes.status);
  const dependent = nodes.object.items.filter(
    ({ metadata }) => metadata.annotations?.[ownCredentialsAnnotation] !== "true",
  );
  if (dependent.length > 0) return dependent.map(({ metadata }) => metadata.name ?? "");
  for (const name of present) {
    const deleted = await client.delete(type, name);
    if (!deleted.ok && deleted.status.code !== 404) throw refused(`to delete ${name}`, deleted.status);
  }
  return [];
}
