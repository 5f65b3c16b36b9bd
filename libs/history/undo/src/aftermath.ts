// Predicts which objects the cluster's controllers delete after the steps of a plan: the contents of a namespace or
// definition, the dependents of an owner, and the pods and claims of a workload that shrinks or rolls.
import {
  controllerReference,
  fieldAt,
  isStored,
  isTerminating,
  jsonEqual,
  type JsonObject,
  listAt,
  textAt,
} from "@keelson/api";
import {
  builtinRef,
  displayName,
  type Found,
  isInScope,
  isOwnedBy,
  isResource,
  keyOfRef,
  type ObjectRef,
  readBatch,
  type Reader,
  refOfKind,
  spansOf,
  uidOf,
  withField,
} from "@keelson/history";
import { deletesDependents, type Planned, referredBy, uidIn } from "./planner.ts";
import { contentsOf, isReplaceable } from "./restorable.ts";
import {
  deletesClaims,
  hasOrdinal,
  mountedClaims,
  ordinalOfClaim,
  replacesAllPods,
  replacesPods,
  replicasOf,
} from "./workloads.ts";

/** An object before and after the plan; `after` is undefined if the plan deletes it. */
export type Effect = { readonly ref: ObjectRef; readonly before?: JsonObject; readonly after?: JsonObject };

export class Aftermath {
  readonly #reader: Reader;
  readonly #effects: ReadonlyMap<string, Effect>;
  readonly #deleted: readonly Found[];
  readonly #causes = new Map<string, string | undefined>();
  readonly #objects = new Map<string, Promise<JsonObject | undefined>>();
  readonly #pods = new Map<string, Promise<readonly Found[]>>();

  static async of(reader: Reader, planned: readonly Planned[]): Promise<Aftermath> {
    const effects = new Map<string, Effect>();
    for (const { step, before, after } of planned) {
      const losesLastFinalizer = isTerminating(after) && listAt(after, "metadata", "finalizers").length === 0;
      const isRemoved = losesLastFinalizer || deletesDependents(step);
      const effect = { ref: step.ref, ...(before && { before }), ...(after && !isRemoved && { after }) };
      effects.set(keyOfRef(step.ref), effect);
    }
    for (const effect of [...effects.values()]) {
      const scaled = await autoscaledBy(reader, effect, effects);
      if (scaled !== undefined) effects.set(keyOfRef(scaled.ref), scaled);
    }
    return new Aftermath(reader, effects);
  }

  private constructor(reader: Reader, effects: ReadonlyMap<string, Effect>) {
    this.#reader = reader;
    this.#effects = effects;
    this.#deleted = [...effects.values()].flatMap(({ ref, before, after }) =>
      before !== undefined && after === undefined ? { ref, object: before } : [],
    );
  }

  get effects(): readonly Effect[] {
    return [...this.#effects.values()];
  }

  /** The object as the plan's updates leave it. */
  async get(ref: ObjectRef): Promise<JsonObject | undefined> {
    const key = keyOfRef(ref);
    const effect = this.#effects.get(key);
    if (effect !== undefined) return effect.after ?? effect.before;
    if (!this.#objects.has(key)) this.#objects.set(key, this.#reader.get(ref));
    return this.#objects.get(key);
  }

  /** The readable objects that may be affected, apart from those that controllers replace. */
  async candidates(): Promise<readonly Found[]> {
    const found = new Map<string, Found>();
    for (const prefix of await this.#prefixes())
      for (const { ref, object } of await listAll(this.#reader, prefix))
        found.set(keyOfRef(ref), { ref, object: this.#effects.get(keyOfRef(ref))?.after ?? object });
    for (const one of this.#deleted) found.set(keyOfRef(one.ref), one);
    return [...found.values()];
  }

  /** Why the object will be deleted, as a clause; undefined if it stays. */
  async causeOf(found: Found): Promise<string | undefined> {
    const key = keyOfRef(found.ref);
    if (!this.#causes.has(key)) {
      this.#causes.set(key, undefined); // owner references can form a cycle
      this.#causes.set(
        key,
        this.#deletion(found) ?? (await this.#collection(found)) ?? (await this.#disruption(found)),
      );
    }
    return this.#causes.get(key);
  }

  #deletion({ ref }: Found): string | undefined {
    const effect = this.#effects.get(keyOfRef(ref));
    if (effect !== undefined && effect.after === undefined) return `the undo deletes ${displayName(ref)}`;
    const container = this.#deleted.find((one) => {
      const scope = contentsOf(one.ref);
      return scope !== undefined && isInScope(scope, ref);
    });
    return container && `the undo deletes ${displayName(container.ref)}`;
  }

  /** The garbage collector deletes an object once all of its owners are gone. */
  async #collection({ ref, object }: Found): Promise<string | undefined> {
    let cause: string | undefined;
    for (const reference of listAt(object, "metadata", "ownerReferences")) {
      const ownerRef = referredBy(this.#reader, ref, reference);
      const owner = ownerRef && (await this.get(ownerRef));
      if (ownerRef === undefined || owner === undefined || uidOf(owner) !== uidIn(reference)) continue;
      const ownerCause = await this.causeOf({ ref: ownerRef, object: owner });
      if (ownerCause === undefined && !isTerminating(owner)) return undefined;
      cause ??= ownerCause;
    }
    return cause;
  }

  async #disruption(found: Found): Promise<string | undefined> {
    if (isResource(found.ref, "persistentvolumeclaims"))
      return (await this.#claimRetention(found)) ?? this.#claimProtection(found);
    if (!isResource(found.ref, "pods")) return undefined;
    const node = this.#effects.get(keyOfRef(builtinRef("nodes", "", textAt(found.object, "spec", "nodeName"))));
    if (node !== undefined && evictsPods(node)) return `pods may have to leave ${displayName(node.ref)}`;
    const ordinal = Number(/\d+$/.exec(found.ref.name)?.[0]);
    const seen = new Set<string>();
    for (let next = await this.#controllerOf(found); next !== undefined; next = await this.#controllerOf(next)) {
      if (seen.has(keyOfRef(next.ref))) break;
      seen.add(keyOfRef(next.ref));
      const { ref, before, after } = this.#effects.get(keyOfRef(next.ref)) ?? {};
      if (ref === undefined || before === undefined || after === undefined) continue;
      const isReplaced = isResource(ref, "statefulsets.apps")
        ? replacesAllPods(before, after) || !hasOrdinal(after, ordinal)
        : replacesPods(before, after);
      if (isReplaced) return `${displayName(ref)} may delete ${displayName(found.ref)}`;
    }
    return undefined;
  }

  /** A claim that was deleted earlier stays only for as long as a scheduled pod uses it. */
  async #claimProtection({ ref, object }: Found): Promise<string | undefined> {
    if (!isTerminating(object)) return undefined;
    let cause: string | undefined;
    for (const pod of await this.#podsIn(ref.namespace)) {
      if (textAt(pod.object, "spec", "nodeName") === "" || !mountedClaims(pod.object).has(ref.name)) continue;
      const podCause = await this.causeOf(pod);
      if (podCause === undefined && !isTerminating(pod.object)) return undefined;
      cause ??= podCause;
    }
    return cause && `only its pods delay its deletion, and ${cause}`;
  }

  #podsIn(namespace: string): Promise<readonly Found[]> {
    const pods = this.#pods.get(namespace) ?? listAll(this.#reader, builtinRef("pods", namespace, ""));
    this.#pods.set(namespace, pods);
    return pods;
  }

  /** The controller may not have set the owner references yet, so this follows the policy itself. */
  async #claimRetention({ ref }: Found): Promise<string | undefined> {
    for (const { ref: setRef, before, after } of this.#effects.values()) {
      if (!isResource(setRef, "statefulsets.apps") || setRef.namespace !== ref.namespace) continue;
      const ordinal = ordinalOfClaim(after ?? before ?? {}, ref.name);
      if (ordinal === undefined || after === undefined || !deletesClaims(after, "whenScaled")) continue;
      if (await isLosingReplica(this, { ref: setRef, ...(before && { before }), after }, ordinal))
        return `${displayName(setRef)} scales down with whenScaled: Delete`;
    }
    return undefined;
  }

  async #controllerOf({ ref, object }: Found): Promise<Found | undefined> {
    const reference = controllerReference(object);
    const ownerRef = reference === undefined ? undefined : referredBy(this.#reader, ref, reference);
    const owner = ownerRef && (await this.get(ownerRef));
    return owner && ownerRef && { ref: ownerRef, object: owner };
  }

  /** Where to look: at claims wherever pods may be deleted, and at all kinds wherever an owner is. */
  async #prefixes(): Promise<readonly ObjectRef[]> {
    const claimsIn = (namespace: string): ObjectRef => builtinRef("persistentvolumeclaims", namespace, "");
    const prefixes = this.effects.flatMap((effect) => {
      if (isResource(effect.ref, "nodes")) return evictsPods(effect) ? claimsIn("") : [];
      return effect.ref.namespace !== "" && fieldAt(effect.after, "spec") !== undefined
        ? claimsIn(effect.ref.namespace)
        : [];
    });
    const namespaces = new Set(this.#deleted.map(({ ref }) => ref.namespace));
    for (const { ref } of this.#deleted) {
      const { object: instances, namespace = "" } = contentsOf(ref) ?? {};
      if (namespace !== "") namespaces.add(namespace);
      for (const one of instances === undefined ? [] : await listAll(this.#reader, instances))
        namespaces.add(one.ref.namespace);
    }
    if (namespaces.has("")) for (const { namespace } of await this.#clusterDependents()) namespaces.add(namespace);
    for (const namespace of namespaces) prefixes.push(...resourcesIn(this.#reader, namespace));
    return [...new Map(prefixes.map((prefix) => [keyOfRef(prefix), prefix])).values()];
  }

  /** A cluster-scoped owner can have dependents anywhere. They name its UID, so they were written after its creation. */
  async #clusterDependents(): Promise<readonly ObjectRef[]> {
    const reader = this.#reader;
    const owners = [...this.#deleted];
    for (const prefix of resourcesIn(reader, ""))
      for (const one of await listAll(reader, prefix)) if ((await this.causeOf(one)) !== undefined) owners.push(one);
    const scoped = owners.filter(({ ref }) => ref.namespace === "");
    const since = scoped.reduce((oldest, { ref }) => {
      const creation = reader.changesOf(keyOfRef(ref)).find(({ type }) => type === "create");
      return Math.min(oldest, creation?.revision ?? 0);
    }, reader.revision);
    const rows = reader.index
      .forward(since, reader.revision)
      .filter(({ ref, isStatus }) => ref.namespace !== "" && !isStatus && !isReplaceable(ref));
    const uids = new Set(scoped.map(({ object }) => uidOf(object)));
    const lasts = (await spansOf(reader, rows)).map(({ last }) => last).filter(({ type }) => type !== "delete");
    const loaded = new Map((await reader.load(lasts)).map(({ row, after }) => [row.id, after]));
    const dependents: ObjectRef[] = [];
    // An object can be read even if its last change is withheld.
    for (const { id, ref } of lasts)
      if (isOwnedBy(loaded.get(id) ?? (await reader.get(ref)), uids)) dependents.push(ref);
    return dependents;
  }
}

/** True if the StatefulSet has this replica, or still its pod, and no longer wants it after the plan. */
export async function isLosingReplica(
  objects: Pick<Aftermath, "get">,
  { ref, before, after }: Effect & { readonly after: JsonObject },
  ordinal: number,
): Promise<boolean> {
  if (hasOrdinal(after, ordinal)) return false;
  const pod = builtinRef("pods", ref.namespace, `${ref.name}-${ordinal}`);
  return (before !== undefined && hasOrdinal(before, ordinal)) || (await objects.get(pod)) !== undefined;
}

/** The stored resources of a namespace, or the cluster-scoped ones, apart from those that controllers replace. */
export function resourcesIn({ kinds }: Reader, namespace: string): readonly ObjectRef[] {
  const refs = kinds.all
    .filter((kind) => isStored(kind) && kind.namespaced === (namespace !== ""))
    .map((kind) => refOfKind(kind, namespace, ""))
    .filter((ref) => !isReplaceable(ref) && !isResource(ref, "nodes"));
  return [...new Map(refs.map((ref) => [keyOfRef(ref), ref])).values()];
}

/** The reader's work limit bounds this, with an error: a shorter list could hide a loss. */
export async function listAll(
  reader: Reader,
  prefix: ObjectRef,
  revision = reader.revision,
): Promise<readonly Found[]> {
  const all: Found[] = [];
  for (let after: string | undefined = ""; after !== undefined;) {
    const page = await reader.page(keyOfRef(prefix), { after, limit: readBatch, revision });
    all.push(...page.found);
    after = page.last;
  }
  return all;
}

/** Taints evict pods, and a DaemonSet follows labels. */
export function evictsPods({ before, after }: Effect): boolean {
  if (before === undefined || after === undefined) return after === undefined;
  const had = listAt(before, "spec", "taints");
  const isTainted = listAt(after, "spec", "taints").some(
    (taint) => textAt(taint, "effect") === "NoExecute" && !had.some((one) => jsonEqual(one, taint)),
  );
  return isTainted || !jsonEqual(fieldAt(before, "metadata", "labels"), fieldAt(after, "metadata", "labels"));
}

/** An autoscaler that comes back or changes may scale its target down to its minimum. */
async function autoscaledBy(
  reader: Reader,
  { ref, before, after }: Effect,
  effects: ReadonlyMap<string, Effect>,
): Promise<Effect | undefined> {
  if (!isResource(ref, "horizontalpodautoscalers.autoscaling") || after === undefined) return undefined;
  const targetRef = referredBy(reader, ref, fieldAt(after, "spec", "scaleTargetRef") ?? {});
  if (targetRef === undefined || jsonEqual(fieldAt(before, "spec"), fieldAt(after, "spec"))) return undefined;
  const current = await reader.get(targetRef);
  const { after: target } = effects.get(keyOfRef(targetRef)) ?? { after: current };
  if (current === undefined || target === undefined) return undefined;
  const replicas = Math.min(replicasOf(target), Number(fieldAt(after, "spec", "minReplicas") ?? 1));
  return { ref: targetRef, before: current, after: withField(target, ["spec", "replicas"], replicas) };
}
