// Warnings about the use of deprecated node labels, and about node selector terms.
import type { NodeSelectorTerm } from "../gen/core-v1.ts";
import { labelValueProblems } from "./names.ts";

/** Each deprecated label, its successor, and the release that deprecated a beta label. */
const successors: ReadonlyMap<string, { readonly label: string; readonly since?: string }> = new Map([
  ["beta.kubernetes.io/arch", { label: "kubernetes.io/arch", since: "v1.14" }],
  ["beta.kubernetes.io/os", { label: "kubernetes.io/os", since: "v1.14" }],
  ["beta.kubernetes.io/instance-type", { label: "node.kubernetes.io/instance-type", since: "v1.17" }],
  ["failure-domain.beta.kubernetes.io/region", { label: "topology.kubernetes.io/region", since: "v1.17" }],
  ["failure-domain.beta.kubernetes.io/zone", { label: "topology.kubernetes.io/zone", since: "v1.17" }],
  ["node-role.kubernetes.io/master", { label: "node-role.kubernetes.io/control-plane" }],
]);

/** What to say of each deprecated label. */
export const deprecatedLabels: ReadonlyMap<string, string> = new Map(
  [...successors].map(([key, { label, since }]) => [
    key,
    `${since === undefined ? "" : `deprecated since ${since}; `}use "${label}" instead`,
  ]),
);

/** The stable label that replaces a beta label. */
export function stableNodeLabel(key: string): string | undefined {
  const successor = successors.get(key);
  return successor?.since === undefined ? undefined : successor.label;
}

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
