// Indexes of scheduled pods, so that a query visits only the pods that may match.
import type { ObjectKey } from "@keelson/api";
import { namespacesOf, termMatches, type DeclaredTerm } from "./affinity-terms.ts";
import { type PodSet, podsIn, podsOf } from "./pod-set.ts";
import type { ClusterView } from "./cluster-view.ts";
import type { PodInfo } from "./pod-info.ts";

/** A multiset. */
type Counted<K> = Map<K, number>;
type Use = { readonly stated: DeclaredTerm; pods: number };

export class PodIndex {
  /** Pod set → slots of the nodes that run its pods. */
  readonly #slots = new Map<PodSet, Counted<number>>();
  readonly #priorities: Counted<number> = new Map();
  /** Claim → slots of the nodes that have pods with it, by pod. */
  readonly #claims = new Map<ObjectKey, Map<ObjectKey, number>>();
  /** Namespace and label → terms that may match pods with them. */
  readonly #terms = new Map<string, Map<string, Use>>();

  add(pod: PodInfo, slot: number): void {
    this.#count(pod, slot, 1);
    for (const { key } of pod.claims) {
      const users = this.#claims.get(key) ?? new Map<ObjectKey, number>();
      this.#claims.set(key, users.set(pod.key, slot));
    }
  }

  remove(pod: PodInfo, slot: number): void {
    this.#count(pod, slot, -1);
    for (const { key } of pod.claims) {
      const users = this.#claims.get(key);
      users?.delete(pod.key);
      if (users?.size === 0) this.#claims.delete(key);
    }
  }

  /** Nodes that run pods of these sets. */
  slotsOf(podSets: readonly PodSet[]): ReadonlySet<number> {
    return new Set(podSets.flatMap((podSet) => [...(this.#slots.get(podSet)?.keys() ?? [])]));
  }

  /** Scheduled pods that use the claim, with the slots of their nodes. */
  usersOf(claim: ObjectKey): ReadonlyMap<ObjectKey, number> | undefined {
    return this.#claims.get(claim);
  }

  anyBelow(priority: number): boolean {
    for (const other of this.#priorities.keys()) if (other < priority) return true;
    return false;
  }

  /** Terms of existing pods that the pod matches. */
  termsAbout(pod: PodInfo, view: ClusterView): readonly DeclaredTerm[] {
    if (this.#terms.size === 0) return nothing;
    const found: DeclaredTerm[] = [];
    for (const namespace of [pod.namespace, anyNamespace])
      for (const label of [anyLabel, ...Object.entries(pod.labels)])
        for (const { stated } of this.#terms.get(placeOf(namespace, label))?.values() ?? [])
          if (termMatches(stated.owner, stated.term, pod, view)) found.push(stated);
    return found;
  }

  #count(pod: PodInfo, slot: number, by: 1 | -1): void {
    count(this.#priorities, pod.priority, by);
    this.#settle(podsIn(pod.namespace), slot, by);
    if (pod.ownerUid !== undefined) this.#settle(podsOf(pod.ownerUid), slot, by);
    for (const stated of pod.stated) {
      const { owner, term } = stated;
      const namespaces = term.namespaceSelector === undefined ? new Set(namespacesOf(owner, term)) : [anyNamespace];
      // Indexing the term under one of its required labels is enough to find it.
      const [label = anyLabel] = Object.entries(term.labelSelector?.matchLabels ?? {});
      for (const namespace of namespaces) this.#use(placeOf(namespace, label), stated, by);
    }
  }

  #settle(podSet: PodSet, slot: number, by: 1 | -1): void {
    const slots = this.#slots.get(podSet) ?? new Map<number, number>();
    count(slots, slot, by);
    if (slots.size === 0) this.#slots.delete(podSet);
    else this.#slots.set(podSet, slots);
  }

  #use(place: string, stated: DeclaredTerm, by: 1 | -1): void {
    const terms = this.#terms.get(place) ?? new Map<string, Use>();
    const use = terms.get(stated.id) ?? { stated, pods: 0 };
    use.pods += by;
    if (use.pods > 0) terms.set(stated.id, use);
    else terms.delete(stated.id);
    if (terms.size > 0) this.#terms.set(place, terms);
    else this.#terms.delete(place);
  }
}

const anyNamespace = "";
const anyLabel = ["", ""] as const;

function placeOf(namespace: string, [key, value]: readonly [string, string]): string {
  return `${namespace}/${key}=${value}`;
}

const nothing: readonly DeclaredTerm[] = [];

function count<K>(counted: Counted<K>, key: K, by: 1 | -1): void {
  const now = (counted.get(key) ?? 0) + by;
  if (now === 0) counted.delete(key);
  else counted.set(key, now);
}
