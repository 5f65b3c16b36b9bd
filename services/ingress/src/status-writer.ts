// Writes the load balancer addresses to the status of each Ingress. All instances derive the same addresses from the
// published EndpointSlices, so no leader is needed. Any other IP, such as that of an earlier controller, is removed.
import { type Ingress, keyOf, type ObjectKey, resources } from "@keelson/api";
import type { Scope } from "@keelson/ports";
import { type ApiClient, type Informer, type ReconcilerWorld, runReconciler } from "@keelson/control";
import { statusPauseMs, statusRetryMs } from "./limits.ts";
import type { ServedAddresses } from "./served-addresses.ts";

const fieldManager = "keelson-ingress";

export type StatusWorld = ReconcilerWorld & {
  readonly client: ApiClient;
  readonly ingresses: Informer<Ingress>;
  readonly isOurs: (ingress: Ingress) => boolean;
  readonly served: () => ServedAddresses;
};

/** Runs until the scope stops; `wake` is called after anything that may change who serves an Ingress. */
export function writeStatuses(world: StatusWorld, scope: Scope): { readonly wake: () => void } {
  const enqueue = runReconciler(world, scope, {
    name: "ingress-status",
    backoff: { baseMs: statusRetryMs, maxMs: statusRetryMs },
    reconcile: async () => {
      const isWritten = await writeAll(world, scope);
      // Also after a success: an instance that disagrees about an address must not cause a tight loop of writes.
      await scope.sleep(isWritten ? statusPauseMs : statusRetryMs);
      return isWritten ? undefined : 0;
    },
  });
  const wake = (): void => enqueue("all");
  wake();
  return { wake };
}

/** False when something has to be tried again. */
async function writeAll({ served, client, ingresses, isOurs, logger }: StatusWorld, scope: Scope): Promise<boolean> {
  for (const ingress of ingresses.list()) {
    if (scope.stopped) return true;
    const present = ingress.status?.loadBalancer?.ingress ?? [];
    const { addresses, isComplete } = served();
    const kept = present.filter(({ ip }) => !isComplete || ip === undefined || addresses.includes(ip));
    const missing = addresses.filter((ip) => present.every((one) => one.ip !== ip));
    if (!isOurs(ingress) || (missing.length === 0 && kept.length === present.length)) continue;
    const key: ObjectKey = keyOf(ingress);
    const all = [...kept, ...missing.map((ip) => ({ ip }))];
    // Conditional on the resourceVersion, since another instance may be adding its address at the same time.
    const { resourceVersion } = ingress.metadata ?? {};
    const patch = { metadata: { resourceVersion }, status: { loadBalancer: { ingress: all } } };
    // A later change of the addresses does not follow from a change of the Ingress.
    const parentRevision = present.length === 0 ? Number(resourceVersion) : undefined;
    const cause = { why: "the Ingress is served at other addresses than its status lists", parentRevision };
    const options = { type: "merge", subresource: "status", fieldManager, cause } as const;
    const written = await client.patch(resources.ingresses, key, patch, options);
    if (!written.ok && written.status.reason === "Conflict") return false;
    if (!written.ok && written.status.code !== 404) {
      logger.log("warn", "failed to update the Ingress status", { ingress: key, reason: written.status.message });
      return false;
    }
  }
  return true;
}
