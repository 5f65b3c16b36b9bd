// What a start would need from the host, or do without, so that `keelson up` can ask before it changes anything.
import { existsSync } from "node:fs";
import { findNatsServer, missingNodePrograms } from "@keelson/components";
import { layoutOf } from "@keelson/supervisor";
import { loadIdentity, plannedIdentity } from "./cluster-file.ts";
import { chooseRuntime } from "./machines/choose-runtime.ts";
import { hasKubelets } from "./node-processes.ts";
import type { UpRequest } from "./options.ts";

/** The Debian packages that the cluster would use, and that this host lacks. Throws as `plannedIdentity` does. */
export function missingPackages(request: UpRequest, dataDir: string): readonly string[] {
  const { options } = plannedIdentity(layoutOf(dataDir).clusterFile, request, () => ({
    runtime: request.runtime === "hollow" ? "hollow" : "containerd",
  }));
  const hasContainers = options.runtime === "containerd" && options.nodes > 0 && hasKubelets(options);
  const ofNodes = hasContainers ? missingNodePrograms().map(({ debianPackage }) => debianPackage) : [];
  const ofEventLog = options.natsServers > 0 && findNatsServer() === undefined ? ["nats-server"] : [];
  return [...new Set([...ofEventLog, ...ofNodes])];
}

/** Why this start would create simulated nodes although the user has named no runtime; undefined if it would not. */
export function whySimulated(request: UpRequest, dataDir: string): string | undefined {
  if (request.given.has("runtime") || request.cluster.storeOnly) return undefined;
  const { clusterFile } = layoutOf(dataDir);
  if (!existsSync(clusterFile)) return chooseRuntime(request).whySimulated;
  const { nodes, runtime } = loadIdentity(clusterFile).options;
  const getsFirstNodes = nodes === 0 && request.given.has("nodes") && request.cluster.nodes > 0;
  return getsFirstNodes && runtime === "hollow" ? "real containers need a new data directory" : undefined;
}
