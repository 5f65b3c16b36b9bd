// Keeps the status of quotas true: counts again where something changed. What requests charged and did not store, and what
// was deleted, is given back here. Several servers may do this at once; a write is guarded by the revision that was counted.
import { amountsOf, textsOf } from "@keelson/admission";
import { AppError, messageOf, text } from "@keelson/base";
import { compareQuantity, conflict, jsonEqual, type KubeObject, notFound, type ResourceQuota } from "@keelson/api";
import type { Scope, Telemetry } from "@keelson/ports";
import type { WatchCache } from "../cache/watch-cache.ts";
import { quotaEveryMs, quotaRecountMs, quotaSettledMs } from "../limits.ts";
import type { Modification } from "../storage/object-store.ts";
import { countFor, quotaCause, type QuotaParts } from "./count.ts";

type KeeperParts = QuotaParts & { readonly cache: WatchCache; readonly logger: Telemetry["logger"] };

const quotas = { group: "", resource: "resourcequotas" };

export class QuotaKeeper {
  readonly #parts: KeeperParts;
  /** Namespaces to count again. */
  readonly #touched = new Set<string>();
  /** Since when a quota has had its revision. */
  readonly #seen = new Map<string, { readonly revision: string; readonly sinceMs: number }>();
  #countedTo = 0;
  #recountAtMs = 0;

  constructor(parts: KeeperParts) {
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

  /** Looks once at every quota whose namespace changed. */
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
    for (const [key, { object }] of all) {
      const { namespace = "" } = object.metadata;
      if (!isChanged(namespace) && !again.has(namespace)) continue;
      if (!(await this.#count(text(key), object as ResourceQuota, nowMs))) this.#touched.add(namespace);
    }
  }

  /** Tells which namespaces have changed since the last look; all of them when that was too long ago. */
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

  /** False when the quota has to be looked at again soon. */
  async #count(key: string, seen: ResourceQuota, nowMs: number): Promise<boolean> {
    const { resourceVersion: revision = "" } = seen.metadata;
    const known = this.#seen.get(key);
    const sinceMs = known?.revision === revision ? known.sinceMs : nowMs;
    this.#seen.set(key, { revision, sinceMs });
    const total = countFor(this.#parts, seen);
    const status = { hard: seen.spec?.hard ?? {}, used: textsOf(total) };
    if (jsonEqual(seen.status, status)) return true;
    const before = amountsOf(seen.status?.used);
    const isLowered = [...before].some(([name, amount]) => {
      const now = total.get(name);
      return now !== undefined && compareQuantity(now, amount) < 0;
    });
    if (isLowered && nowMs - sinceMs < quotaSettledMs) return false;
    await this.#parts.objects.modify(
      key,
      {
        cause: quotaCause,
        dryRun: false,
        missing: () => notFound(quotas, seen.metadata.name ?? ""),
        exhausted: () => conflict(quotas, seen.metadata.name ?? "", "the object was modified concurrently"),
      },
      ({ object }): Modification =>
        // Somebody charged it since it was counted: the next look counts that, too.
        object.metadata.resourceVersion === revision
          ? { kind: "write", object: { ...object, status } as KubeObject }
          : { kind: "keep" },
    );
    return true;
  }
}
