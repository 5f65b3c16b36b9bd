// Registers an APIService for each locally served group version, as upstream does. Scripts wait for them, and an
// aggregated server takes one over by setting its Service. The built-in metrics API has none: it is a fallback, and Helm
// refuses to install metrics-server over an object that it does not own.
import { childAt, formatTime, internalError, type KindTable, type KubeObject } from "@keelson/api";
import { metricsGroup } from "../catalog/metrics-kinds.ts";
import type { Modification, ObjectStore } from "../storage/object-store.ts";
import { ensure, systemCause, type SystemWriteParts } from "../storage/system-writes.ts";
import type { ApiserverWorld } from "../world.ts";
import { localApiGraceMs } from "./limits.ts";

export type LocalApisParts = SystemWriteParts & {
  readonly objects: ObjectStore;
  readonly ownKinds: () => KindTable;
  readonly world: Pick<ApiserverWorld, "clock">;
};

const prefix = "/registry/apiregistration.k8s.io/apiservices/";
const automanaged = "kube-aggregator.kubernetes.io/automanaged";

export class LocalApis {
  readonly #parts: LocalApisParts;
  #kinds: KindTable | undefined;
  /** When each name stopped being served. Deletion is delayed because another API server may see a new CRD sooner. */
  readonly #idleSince = new Map<string, number>();
  /** The names that `#kinds` calls for, and those of them that had no APIService in the last round. */
  #servedNames: readonly string[] = [];
  #missingNames: ReadonlySet<string> = new Set();

  constructor(parts: LocalApisParts) {
    this.#parts = parts;
  }

  /** Reconciles the APIServices with the served group versions, so a deleted one returns. Cheap if nothing changed. */
  async keep(): Promise<void> {
    const kinds = this.#parts.ownKinds();
    const staysMissing = this.#noteMissing();
    if (kinds === this.#kinds && this.#idleSince.size === 0 && !staysMissing) return;
    const now = formatTime(this.#parts.world.clock.wallMs());
    const served = new Map(apiServicesOf(kinds, now).map((object) => [object.metadata.name ?? "", object]));
    await Promise.all([...served].map(([name, object]) => ensure(this.#parts, `${prefix}${name}`, object)));
    await this.#removeIdle(served);
    this.#kinds = kinds;
    this.#servedNames = [...served.keys()];
  }

  /**
   * Returns whether an APIService has been missing for two rounds. One round is too few: a client that deletes an APIService
   * together with its CRD, as the reset of a test cluster does, would get it back if the CRD's deletion is seen later.
   */
  #noteMissing(): boolean {
    const before = this.#missingNames;
    const missing = this.#servedNames.filter((name) => this.#parts.objects.cached(`${prefix}${name}`) === undefined);
    this.#missingNames = new Set(missing);
    return missing.some((name) => before.has(name));
  }

  async #removeIdle(served: ReadonlyMap<string, KubeObject>): Promise<void> {
    const { objects, world } = this.#parts;
    const nowMs = world.clock.monoMs();
    for (const object of objects.cachedBelow(prefix)) {
      const { name = "" } = object.metadata;
      if (!isLocal(object) || served.has(name)) this.#idleSince.delete(name);
      else if (!this.#idleSince.has(name)) this.#idleSince.set(name, nowMs);
    }
    for (const [name, sinceMs] of this.#idleSince) {
      if (nowMs - sinceMs < localApiGraceMs) continue;
      this.#idleSince.delete(name);
      const gone = (): ReturnType<typeof internalError> => internalError("the APIService was deleted");
      const options = { cause: systemCause, dryRun: false, missing: gone, exhausted: gone };
      await objects.modify(`${prefix}${name}`, options, ({ object }): Modification => ({
        kind: isLocal(object) ? "remove" : "keep",
      }));
    }
  }
}

function isLocal(service: KubeObject): boolean {
  return service.metadata.labels?.[automanaged] !== undefined && childAt(service, "spec")?.["service"] === undefined;
}

/** Groups listed earlier in discovery get a higher priority. */
function apiServicesOf({ groups }: KindTable, now: string): readonly KubeObject[] {
  return groups
    .filter(({ group }) => group !== metricsGroup)
    .flatMap(({ group, versions }, at) =>
      versions.map((version, index) => ({
        apiVersion: "apiregistration.k8s.io/v1",
        kind: "APIService",
        metadata: { name: `${version}.${group}`, labels: { [automanaged]: "onstart" } },
        spec: {
          ...(group === "" ? {} : { group }),
          version,
          groupPriorityMinimum: Math.max(100, 18_000 - at * 100),
          versionPriority: 100 - index,
        },
        status: {
          conditions: [
            {
              type: "Available",
              status: "True",
              lastTransitionTime: now,
              reason: "Local",
              message: "Local APIServices are always available",
            },
          ],
        },
      })),
    );
}
