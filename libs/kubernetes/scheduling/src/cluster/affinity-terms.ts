// Pod affinity and anti-affinity terms: which pods they match, and the pod count queries derived from them.
import { type Labels, labelsMatch, type PodAffinityTerm } from "@keelson/api";
import type { ClusterView } from "./cluster-view.ts";
import type { PodCountQuery } from "./pod-counts.ts";
import { podsIn } from "./pod-set.ts";
import type { PodInfo } from "./pod-info.ts";

/** A term together with one pod that declares it. Pods that declare the same term share its id. */
export type DeclaredTerm = {
  readonly id: string;
  readonly owner: PodInfo;
  readonly term: PodAffinityTerm;
  /** Weight of the preference; "required" for required affinity, undefined for required anti-affinity. */
  readonly weight: number | "required" | undefined;
};

export function declaredTerms(owner: PodInfo): readonly DeclaredTerm[] {
  const stated = (term: PodAffinityTerm, weight: DeclaredTerm["weight"]): DeclaredTerm => ({
    id: JSON.stringify([weight, owner.namespace, term, ownValues(owner, term)]),
    owner,
    term,
    weight,
  });
  return [
    ...owner.requiredAntiAffinity.map((term) => stated(term, undefined)),
    ...owner.requiredAffinity.map((term) => stated(term, "required")),
    ...owner.preferredAffinity.map(({ weight, term }) => stated(term, weight)),
    ...owner.preferredAntiAffinity.map(({ weight, term }) => stated(term, -weight)),
  ];
}

/** Whether `other` matches a term that `owner` declares. */
export function termMatches(owner: PodInfo, term: PodAffinityTerm, other: PodInfo, view: ClusterView): boolean {
  if (!namespaceMatches(owner, term, other.namespace, view)) return false;
  if (!labelsMatch(term.labelSelector, other.labels)) return false;
  const same = (key: string): boolean => owner.labels[key] === undefined || owner.labels[key] === other.labels[key];
  const differs = (key: string): boolean => owner.labels[key] === undefined || owner.labels[key] !== other.labels[key];
  return (term.matchLabelKeys ?? []).every(same) && (term.mismatchLabelKeys ?? []).every(differs);
}

function namespaceMatches(owner: PodInfo, term: PodAffinityTerm, namespace: string, view: ClusterView): boolean {
  const listed = namespacesOf(owner, term);
  if (listed.includes(namespace)) return true;
  const labels: Labels = view.namespaceLabels(namespace) ?? {};
  return term.namespaceSelector !== undefined && labelsMatch(term.namespaceSelector, labels);
}

/** The namespaces that the term lists, or its default when it lists none. */
export function namespacesOf(owner: PodInfo, term: PodAffinityTerm): readonly string[] {
  const listed = term.namespaces ?? [];
  return listed.length === 0 && term.namespaceSelector === undefined ? [owner.namespace] : listed;
}

/** Query for pods that match all of the terms. */
export function matchingPods(
  owner: PodInfo,
  terms: readonly PodAffinityTerm[],
  topologyKey: string,
  view: ClusterView,
): PodCountQuery {
  const isAnywhere = terms.some((term) => term.namespaceSelector !== undefined);
  const values = terms.map((term) => ownValues(owner, term));
  return {
    key: JSON.stringify(["match", topologyKey, owner.namespace, terms, values, isAnywhere && view.namespacesChanged]),
    topologyKey,
    among: isAnywhere ? undefined : terms.flatMap((term) => namespacesOf(owner, term).map(podsIn)),
    weigh: (pod) => (terms.every((term) => termMatches(owner, term, pod, view)) ? 1 : 0),
  };
}

/** Query for pods that declare the term. */
export function declaringPods({ id, owner, term }: DeclaredTerm): PodCountQuery {
  return {
    key: `state ${id}`,
    topologyKey: term.topologyKey,
    among: [podsIn(owner.namespace)],
    weigh: (pod) => {
      let count = 0;
      for (const stated of pod.stated) if (stated.id === id) count++;
      return count;
    },
  };
}

/** The values of the owner's labels that the term depends on. */
function ownValues({ labels }: PodInfo, term: PodAffinityTerm): readonly (string | undefined)[] | undefined {
  if (term.matchLabelKeys === undefined && term.mismatchLabelKeys === undefined) return undefined;
  return [...(term.matchLabelKeys ?? []), ...(term.mismatchLabelKeys ?? [])].map((key) => labels[key]);
}
