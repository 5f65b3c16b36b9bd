// The quota controller: recalculates quota usage in namespaces that changed, which releases the usage of deleted objects.
// Each write is conditional on the quota's revision that was counted. An object that the count missed has changed that
// revision with its charge. So several API servers may run it concurrently, however far their caches lag.
import { textsOf } from "@keelson/admission";
import { AppError, messageOf, text } from "@keelson/base";
import { conflict, jsonEqual, type KubeObject, notFound, type ResourceQuota } from "@keelson/api";
import type { Scope, Telemetry } from "@keelson/ports";
import type { WatchCache } from "../cache/watch-cache.ts";
import { quotaEveryMs, quotaRecountMs } from "../limits.ts";
import type { Modification } from "../storage/object-store.ts";
import { countFor, quotaCause, type QuotaParts } from "./count.ts";

type QuotaControllerParts = QuotaParts & { readonly cache: WatchCache; readonly logger: Telemetry["logger"] };

const quotas = { group: "", resource: "resourcequotas" };

export class QuotaController {
  readonly #parts: QuotaControllerParts;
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
    }
    const isChanged = all.length === 0 ? () => false : this.#changes();
    const { revision } = cache;
    for (const [key, { object }] of all)
      if (isChanged(object.metadata.namespace ?? "")) await this.#count(text(key), object as ResourceQuota);
    this.#countedTo = revision;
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

  async #count(key: string, seen: ResourceQuota): Promise<void> {
    const status = { hard: seen.spec?.hard ?? {}, used: textsOf(countFor(this.#parts, seen)) };
    if (jsonEqual(seen.status, status)) return;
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
        object.metadata.resourceVersion === seen.metadata.resourceVersion
          ? { kind: "write", object: { ...object, status } as KubeObject }
          : { kind: "keep" },
    );
  }
}
