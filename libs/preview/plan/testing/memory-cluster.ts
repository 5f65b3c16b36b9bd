// A cluster to plan against, made of the parts of a simulation. Its time stands still between calls of `create`.
import { parseApiVersion, textAt } from "@keelson/api";
import { must } from "@keelson/base";
import { collectionPath } from "@keelson/control";
import { type Send, write } from "../src/cluster/requests.ts";
import type { Snapshot } from "../src/cluster/snapshot.ts";
import { startComponents } from "../src/simulation/components.ts";
import { Copy } from "../src/simulation/copy.ts";
import { type Manifest, manifest } from "./manifests.ts";

export type MemoryCluster = Pick<Copy, "client" | "clock" | "log" | "server"> & {
  readonly send: Send;
  /** Namespaced objects go to `default` unless they say otherwise. Then `settleMs` pass. */
  create(objects: readonly Manifest[], settleMs?: number): Promise<void>;
};

export async function startMemoryCluster(
  objects: readonly Manifest[],
  startMs = 1_700_000_000_000,
): Promise<MemoryCluster> {
  const discovery = { resources: [], unavailable: [] };
  const empty: Snapshot = {
    takenMs: startMs,
    discovery,
    collections: new Map(),
    unlisted: new Map(),
    namespaces: undefined,
    secretNamespaces: [],
  };
  const copy = new Copy(empty, "cluster", { isUntracked: false });
  const { client, clock, log, server } = copy;
  await copy.load();
  await startComponents(copy, empty, new Set());
  const create: MemoryCluster["create"] = async (all, settleMs = 60_000) => {
    for (const body of all) {
      // A webhook that fails closed would reject the pods that are to answer it.
      if (body.kind.endsWith("WebhookConfiguration")) await clock.advance(10_000);
      const { group, version } = must(parseApiVersion(body.apiVersion), "the apiVersion is valid");
      const type = must(server.kinds().byKind(group, version, body.kind), "the kind is served");
      const path = collectionPath(type, body.metadata.namespace ?? "default");
      const response = await write(server.request, { method: "POST", path, body }, { isDryRun: false });
      if (response.code >= 300) throw new Error(textAt(response.body, "message"));
      if (["Namespace", "CustomResourceDefinition", "ResourceQuota"].includes(body.kind)) await clock.advance(1_000);
    }
    await clock.advance(settleMs);
  };
  await create([manifest("v1 Namespace", "default"), ...objects]);
  return { client, clock, log, server, send: server.request, create };
}
