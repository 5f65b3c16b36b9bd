// The quota controller: recalculates quota usage in namespaces that changed, which releases the usage of deleted objects.
// Each write is conditional on the quota's revision that was counted. An object that the count missed has changed that
// revision with its charge. So several API servers may run it concurrently, however far their caches lag.
import { amountsOf, textsOf } from "@keelson/admission";
import { AppError, messageOf, text } from "@keelson/base";
import { compareQuantity, conflict, jsonEqual, type KubeObject, notFound, type ResourceQuota } from "@keelson/api";
import type { Scope, Telemetry } from "@keelson/ports";
import type { WatchCache } from "../cache/watch-cache.ts";
import { quotaEveryMs, quotaRecountMs, quotaSettledMs } from "../limits.ts";
import type { Modification } from "../storage/object-store.ts";
import { countFor, quotaCause, type QuotaParts } from "./count.ts";
import { chargesAfter, type RecentCharges, usageWithCharges } from "./recent-charges.ts";

type QuotaControllerParts = QuotaParts & { readonly cache: WatchCache; readonly logger: Telemetry["logger"] };

/** The time of a pass, and the charges whose writes may be in flight then. */
type Pass = { readonly nowMs: number; readonly charges: RecentCharges | undefined };

const quotas = { group: "", resource: "resourcequotas" };

export class QuotaController {
  readonly #parts: QuotaControllerParts;
  /** Namespaces to recalculate. */
  readonly #touched = new Set<string>();
  /** When each quota's current revision was first seen. */
  readonly #seen = new Map<string, { readonly revision: string; readonly sinceMs: number }>();
  #countedTo = 0;
  #recountAtMs = 0;

  constructor(parts: QuotaControllerParts) {
    this.#parts = parts;
  }

  /** Runs until the scope stops. */
  async run(scope: Scope): Promise<void> {
    while (!scope.stopped) {
      try {
        await this.pass();
      } catch (error) {
        if (!(error instanceof AppError)) throw error;
        this.#parts.logger.log("warn", "failed to recalculate quota usage", { cause: messageOf(error) });
      }
      await scope.sleep(quotaEveryMs);
    }
  }

  /** Recalculates every quota whose namespace changed. */
  async pass(): Promise<void> {
    const { cache, clock } = this.#parts;
    const all = [...cache.collection("resourcequotas").objects.range(new Uint8Array(0), undefined)];
    const nowMs = clock.monoMs();
    if (nowMs >= this.#recountAtMs) {
      this.#recountAtMs = nowMs + quotaRecountMs;
      this.#countedTo = 0;
      const keys = new Set(all.map(([key]) => text(key)));
      for (const key of this.#seen.keys()) if (!keys.has(key)) this.#seen.delete(key);
    }
    const isChanged = all.length === 0 ? () => false : this.#changes();
    const again = new Set(this.#touched);
    this.#touched.clear();
    this.#countedTo = cache.revision;
    const pass = { nowMs, charges: chargesAfter(cache.collection("resourcequotas"), nowMs - quotaSettledMs) };
    for (const [key, { object }] of all) {
      const { namespace = "" } = object.metadata;
      if (!isChanged(namespace) && !again.has(namespace)) continue;
      if (!(await this.#count(text(key), object as ResourceQuota, pass))) this.#touched.add(namespace);
    }
  }

  /**
   * Returns a predicate for the namespaces changed since the last pass. It matches all if the history no longer reaches
   * back.
   */
  #changes(): (namespace: string) => boolean {
    const namespaces = new Set<string>();
    for (const collection of this.#parts.cache.collections()) {
      if (collection.lastRevision <= this.#countedTo) continue;
      const from = collection.positionAfter(this.#countedTo);
      if (from === undefined) return () => true;
      for (let at = from; at < collection.end; at++) {
        const change = collection.changeAt(at);
        // /registry/<resource>/<namespace>/<name>
        if (change !== undefined) namespaces.add(text(change.object.key).split("/").at(-2) ?? "");
      }
    }
    return (namespace) => namespaces.has(namespace);
  }

  /** False if the quota must be recalculated again soon. */
  async #count(key: string, seen: ResourceQuota, { nowMs, charges }: Pass): Promise<boolean> {
    const { resourceVersion: revision = "" } = seen.metadata;
    const known = this.#seen.get(key);
    const sinceMs = known?.revision === revision ? known.sinceMs : nowMs;
    this.#seen.set(key, { revision, sinceMs });
    const total = countFor(this.#parts, seen);
    const before = amountsOf(seen.status?.used);
    const isLowered = [...before].some(([name, amount]) => {
      const now = total.get(name);
      return now !== undefined && compareQuantity(now, amount) < 0;
    });
    const isSettled = !isLowered || nowMs - sinceMs >= quotaSettledMs;
    // A busy quota never settles, so all but its recent charges are released meanwhile, if those are known.
    if (!isSettled && charges === undefined) return false;
    const charged = charges?.get(key) ?? new Map();
    const used = isSettled ? total : usageWithCharges(total, { recorded: before, charged });
    const status = { hard: seen.spec?.hard ?? {}, used: textsOf(used) };
    if (jsonEqual(seen.status, status)) return isSettled;
    await this.#parts.objects.modify(
      key,
      {
        cause: quotaCause,
        dryRun: false,
        missing: () => notFound(quotas, seen.metadata.name ?? ""),
        exhausted: () => conflict(quotas, seen.metadata.name ?? "", "the object was modified concurrently"),
      },
      ({ object }): Modification =>
        // If the quota was charged since it was counted, leave it to the next pass.
        object.metadata.resourceVersion === revision
          ? { kind: "write", object: { ...object, status } as KubeObject }
          : { kind: "keep" },
    );
    return isSettled;
  }
}
