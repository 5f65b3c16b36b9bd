// Validation of affinity, topology spread constraints and scheduling gates, and the selectors that label keys add.
import type { Affinity, Pod, PodAffinityTerm, PodSpec } from "../../../gen/core-v1.ts";
import type { Draft } from "../../../object/json.ts";
import { dnsLabelProblems, labelKeyProblems } from "../../../validation/names.ts";
import { validateNodeSelector, validateNodeSelectorTerm } from "../../../validation/node-selector.ts";
import type { Problems } from "../../../validation/problems.ts";
import { validateLabelSelector } from "../../../validation/selector-validation.ts";

type PodSelection = Pick<PodAffinityTerm, "labelSelector" | "matchLabelKeys" | "mismatchLabelKeys">;

export const required = "requiredDuringSchedulingIgnoredDuringExecution";
export const preferred = "preferredDuringSchedulingIgnoredDuringExecution";
export const podAffinityFields = ["podAffinity", "podAntiAffinity"] as const;

const labelKeyOperators = [
  ["matchLabelKeys", "In"],
  ["mismatchLabelKeys", "NotIn"],
] as const;

export function validateAffinity(affinity: Affinity | undefined, problems: Problems): void {
  if (affinity === undefined) return;
  const nodes = affinity.nodeAffinity ?? {};
  const nodesAt = problems.at("nodeAffinity");
  if (nodes[required] !== undefined) validateNodeSelector(nodes[required], nodesAt.at(required));
  nodesAt.at(preferred).each(nodes[preferred], ({ preference, weight }, at) => {
    validateWeight(weight, at.at("weight"));
    validateNodeSelectorTerm(preference, at.at("preference"));
  });
  for (const field of podAffinityFields) {
    const podsAt = problems.at(field);
    podsAt.at(required).each(affinity[field]?.[required], validatePodAffinityTerm);
    podsAt.at(preferred).each(affinity[field]?.[preferred], ({ podAffinityTerm, weight }, at) => {
      validateWeight(weight, at.at("weight"));
      validatePodAffinityTerm(podAffinityTerm, at.at("podAffinityTerm"));
    });
  }
}

function validateWeight(weight: number, problems: Problems): void {
  if (weight < 1 || weight > 100) problems.invalid(weight, "must be in the range 1-100");
}

function validatePodAffinityTerm(term: PodAffinityTerm, at: Problems): void {
  validateLabelSelector(term.labelSelector, at.at("labelSelector"));
  validateLabelSelector(term.namespaceSelector, at.at("namespaceSelector"));
  for (const namespace of term.namespaces ?? []) at.at("namespace").optionalText(namespace, dnsLabelProblems);
  validateLabelKeys(term, at);
  if (term.topologyKey === "") at.at("topologyKey").required("can not be empty");
  at.at("topologyKey").optionalText(term.topologyKey, labelKeyProblems);
}

function validateLabelKeys(selection: PodSelection, problems: Problems): void {
  const { labelSelector, matchLabelKeys, mismatchLabelKeys } = selection;
  for (const [field] of labelKeyOperators) {
    if (selection[field] === undefined) continue;
    if (labelSelector === undefined)
      problems.at(field).forbidden("must not be specified when labelSelector is not set");
    else problems.at(field).each(selection[field], (key, at) => at.optionalText(key, labelKeyProblems));
  }
  if (matchLabelKeys === undefined) return;
  // In a pod, `mergeLabelKeys` has added one expression for each key, so only a second use of the key is the user's.
  const positions = new Map(matchLabelKeys.map((key, position) => [key, position]));
  const used = new Set(Object.keys(labelSelector?.matchLabels ?? {}));
  for (const { key } of labelSelector?.matchExpressions ?? []) {
    const position = positions.get(key);
    if (position !== undefined && used.has(key))
      problems.index(position).invalid(key, "exists in both matchLabelKeys and labelSelector");
    used.add(key);
  }
  const mismatched = new Set(mismatchLabelKeys);
  problems.at("matchLabelKeys").each(matchLabelKeys, (key, at) => {
    if (mismatched.has(key)) at.invalid(key, "exists in both matchLabelKeys and mismatchLabelKeys");
  });
}

/** Adds the values that a new pod has for its `matchLabelKeys` and `mismatchLabelKeys` to the selectors beside them. */
export function mergeLabelKeys({ metadata, spec }: Draft<Pod>): void {
  const selections: Draft<PodSelection>[] = [
    ...(spec?.topologySpreadConstraints ?? []),
    ...podAffinityFields.flatMap((field) => [
      ...(spec?.affinity?.[field]?.[required] ?? []),
      ...(spec?.affinity?.[field]?.[preferred] ?? []).map(({ podAffinityTerm }) => podAffinityTerm),
    ]),
  ];
  for (const selection of selections)
    for (const [field, operator] of labelKeyOperators)
      for (const key of selection[field] ?? []) {
        const value = metadata.labels?.[key];
        if (value !== undefined && selection.labelSelector !== undefined)
          (selection.labelSelector.matchExpressions ??= []).push({ key, operator, values: [value] });
      }
}

export function validateTopologySpread({ topologySpreadConstraints: constraints }: PodSpec, problems: Problems): void {
  if (constraints === undefined) return;
  const pairs = constraints.map(({ topologyKey, whenUnsatisfiable }) => `{${topologyKey}, ${whenUnsatisfiable}}`);
  const lastPositions = new Map(pairs.map((pair, position) => [pair, position]));
  for (const [position, constraint] of constraints.entries()) {
    const { maxSkew, minDomains, topologyKey, whenUnsatisfiable } = constraint;
    const [at, pair = ""] = [problems.index(position), pairs[position]];
    if (maxSkew <= 0) at.at("maxSkew").invalid(maxSkew, "must be greater than zero");
    if (topologyKey === "") at.at("topologyKey").required("can not be empty");
    at.at("whenUnsatisfiable").optionalOneOf(whenUnsatisfiable, ["DoNotSchedule", "ScheduleAnyway"]);
    if (lastPositions.get(pair) !== position) at.at("{topologyKey, whenUnsatisfiable}").duplicate(pair);
    if (minDomains !== undefined && minDomains <= 0)
      at.at("minDomains").invalid(minDomains, "must be greater than zero");
    if (minDomains !== undefined && whenUnsatisfiable !== "DoNotSchedule")
      at.at("minDomains").invalid(
        minDomains,
        `can only use minDomains if whenUnsatisfiable=DoNotSchedule, not ${whenUnsatisfiable}`,
      );
    for (const field of ["nodeAffinityPolicy", "nodeTaintsPolicy"] as const)
      at.at(field).optionalOneOf(constraint[field], ["Honor", "Ignore"]);
    validateLabelKeys(constraint, at);
    validateLabelSelector(constraint.labelSelector, at.at("labelSelector"));
  }
}

export function validateSchedulingGates({ schedulingGates }: PodSpec, problems: Problems): void {
  if (schedulingGates === undefined) return;
  const seen = new Set<string>();
  problems.each(schedulingGates, ({ name }, at) => {
    at.optionalText(name, labelKeyProblems);
    if (seen.has(name)) at.duplicate(name);
    seen.add(name);
  });
}
