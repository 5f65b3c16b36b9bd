// Warnings about the use of deprecated node labels, and about node selector terms.
import type { NodeSelectorTerm } from "../gen/core-v1.ts";
import { labelValueProblems } from "./names.ts";

const replaced = (version: string, label: string): string => `deprecated since ${version}; use "${label}" instead`;

const deprecatedLabels: ReadonlyMap<string, string> = new Map([
  ["beta.kubernetes.io/arch", replaced("v1.14", "kubernetes.io/arch")],
  ["beta.kubernetes.io/os", replaced("v1.14", "kubernetes.io/os")],
  ["beta.kubernetes.io/instance-type", replaced("v1.17", "node.kubernetes.io/instance-type")],
  ["failure-domain.beta.kubernetes.io/region", replaced("v1.17", "topology.kubernetes.io/region")],
  ["failure-domain.beta.kubernetes.io/zone", replaced("v1.17", "topology.kubernetes.io/zone")],
  ["node-role.kubernetes.io/master", 'use "node-role.kubernetes.io/control-plane" instead'],
]);

/** For the keys of a `nodeSelector` map. */
export function nodeSelectorWarnings(selector: Readonly<Record<string, string>> = {}, path: string): string[] {
  return Object.keys(selector).flatMap((key) =>
    deprecatedLabels.has(key) ? `${path}[${key}]: ${deprecatedLabels.get(key)}` : [],
  );
}

/** For a field whose value is the key of a node label. */
export function nodeLabelWarnings(key: string, path: string): string[] {
  return deprecatedLabels.has(key) ? [`${path}: ${key} is ${deprecatedLabels.get(key)}`] : [];
}

export function nodeSelectorTermWarnings({ matchExpressions = [] }: NodeSelectorTerm, path: string): string[] {
  return matchExpressions.flatMap(({ key, values = [] }, index) => {
    const at = `${path}.matchExpressions[${index}]`;
    const invalid = values.flatMap((value, position) =>
      labelValueProblems(value).map((problem) => `${at}.values[${position}]: ${value} is invalid, ${problem}`),
    );
    return [...nodeLabelWarnings(key, `${at}.key`), ...invalid];
  });
}
