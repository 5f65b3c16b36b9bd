// Writes the load balancer addresses to the status of each Ingress. All instances derive the same addresses from the
// published EndpointSlices, so no leader is needed. A status written by another field manager is left alone.
import { type Ingress, keyOf, type ObjectKey, resources } from "@keelson/api";
import { AppError } from "@keelson/base";
import type { Logger, Scope } from "@keelson/ports";
import type { ApiClient, Informer } from "@keelson/control";
import { statusPauseMs, statusRetryMs } from "./limits.ts";
import type { ServedAddresses } from "./served-addresses.ts";

const fieldManager = "keelson-ingress";

export type StatusWorld = {
  readonly client: ApiClient;
  readonly logger: Logger;
  readonly ingresses: Informer<Ingress>;
  readonly isOurs: (ingress: Ingress) => boolean;
  readonly served: () => ServedAddresses;
};

/** Runs until the scope stops; `wake` is called after anything that may change who serves an Ingress. */
export function writeStatuses(world: StatusWorld, scope: Scope): { readonly wake: () => void } {
  let wake: () => void = () => undefined;
  let isAsked = true;
  scope.run("ingress status", async () => {
    scope.onStop(() => wake());
    while (!scope.stopped) {
      if (!isAsked) await new Promise<void>((resolve) => (wake = resolve));
      isAsked = false;
      if (scope.stopped) return;
      const isWritten = await writeAll(world, scope);
      isAsked ||= !isWritten;
      // Also after a success: an instance that disagrees about an address must not cause a tight loop of writes.
      await scope.sleep(isWritten ? statusPauseMs : statusRetryMs);
    }
  });
  return {
    wake: () => {
      isAsked = true;
      wake();
    },
  };
}

/** False when something has to be tried again. */
async function writeAll({ served, client, ingresses, isOurs, logger }: StatusWorld, scope: Scope): Promise<boolean> {
  for (const ingress of ingresses.list()) {
    if (scope.stopped) return true;
    const present = ingress.status?.loadBalancer?.ingress ?? [];
    const { addresses, isComplete } = served();
    const kept = present.filter(({ ip }) => !isComplete || ip === undefined || addresses.includes(ip));
    const missing = addresses.filter((ip) => present.every((one) => one.ip !== ip));
    if (!isOurs(ingress) || (missing.length === 0 && kept.length === present.length) || isManagedByOthers(ingress))
      continue;
    const key: ObjectKey = keyOf(ingress);
    try {
      const all = [...kept, ...missing.map((ip) => ({ ip }))];
      // Conditional on the resourceVersion, since another instance may be adding its address at the same time.
      const { resourceVersion } = ingress.metadata ?? {};
      const patch = { metadata: { resourceVersion }, status: { loadBalancer: { ingress: all } } };
      const options = { type: "merge", subresource: "status", fieldManager } as const;
      const written = await client.patch(resources.ingresses, key, patch, options);
      if (!written.ok && written.status.reason === "Conflict") return false;
      if (!written.ok && written.status.code !== 404) {
        logger.log("warn", "failed to update the Ingress status", { ingress: key, reason: written.status.message });
        return false;
      }
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      return false;
    }
  }
  return true;
}

/** True if another field manager wrote the addresses last. */
function isManagedByOthers({ metadata }: Ingress): boolean {
  const writers = (metadata?.managedFields ?? []).filter(({ subresource, fieldsV1 }) => {
    const status = (fieldsV1 as Readonly<Record<string, object>> | undefined)?.["f:status"];
    return subresource === "status" && status !== undefined && "f:loadBalancer" in status;
  });
  return writers.length > 0 && writers.every(({ manager }) => manager !== fieldManager);
}
