// Validation of the Downward API: references to a pod's own fields and to the resources of its containers.
import type { ObjectFieldSelector, ResourceFieldSelector } from "../../../gen/core-v1.ts";
import { labelKeyProblems } from "../../../validation/names.ts";
import type { Problems } from "../../../validation/problems.ts";

const identityPaths = ["metadata.name", "metadata.namespace", "metadata.uid"];

export const envFieldPaths: readonly string[] = [
  ...identityPaths,
  "spec.nodeName",
  "spec.serviceAccountName",
  "status.hostIP",
  "status.hostIPs",
  "status.podIP",
  "status.podIPs",
];

export const volumeFieldPaths: readonly string[] = ["metadata.annotations", "metadata.labels", ...identityPaths];

/** The paths that upstream recognizes. It has another message for any other. */
const knownPaths: ReadonlySet<string> = new Set([
  ...envFieldPaths,
  ...volumeFieldPaths,
  "spec.restartPolicy",
  "spec.schedulerName",
  "status.phase",
]);

const resources = ["limits", "requests"].flatMap((list) =>
  ["cpu", "ephemeral-storage", "memory"].map((name) => `${list}.${name}`),
);
const byteDivisors = ["1", "1k", "1M", "1G", "1T", "1P", "1E", "1Ki", "1Mi", "1Gi", "1Ti", "1Pi", "1Ei"];

export function validateFieldRef(
  reference: ObjectFieldSelector,
  supported: readonly string[],
  problems: Problems,
): void {
  const { apiVersion, fieldPath } = reference;
  const at = problems.at("fieldPath");
  const unknown = (detail: string): void => at.invalid(fieldPath, `error converting fieldPath: ${detail}`);
  if (fieldPath === "") return at.required();
  if (apiVersion !== "v1") return unknown(`unsupported pod version: ${apiVersion}`);
  const open = fieldPath.endsWith("']") ? fieldPath.indexOf("['") : -1;
  const [map, key] = [open > 0 ? fieldPath.slice(0, open) : undefined, fieldPath.slice(open + 2, -2)];
  const path = fieldPath === "spec.host" ? "spec.nodeName" : fieldPath;
  if (map === "metadata.labels") problems.optionalText(key, labelKeyProblems);
  else if (map === "metadata.annotations") problems.optionalText(key.toLowerCase(), labelKeyProblems);
  else if (map !== undefined) unknown(`field label does not support subscript: ${fieldPath}`);
  else if (knownPaths.has(path)) at.optionalOneOf(path, supported);
  else unknown(`field label not supported: ${fieldPath}`);
}

export function validateResourceFieldRef(reference: ResourceFieldSelector, use: "env" | "volume", at: Problems): void {
  const { containerName, divisor = "0", resource } = reference;
  const isHugePages = /^(limits|requests)\.hugepages-/.test(resource);
  if (use === "volume" && containerName === undefined) at.at("containerName").required();
  else if (!isHugePages) at.at("resource").oneOf(resource, resources);
  if (divisor === "0" || !(isHugePages || resources.includes(resource))) return;
  const name = isHugePages ? "hugepages" : resource.replace(/^\w+\./, "").replace("ephemeral-", "local ephemeral ");
  const divisors = name === "cpu" ? ["1m", "1"] : byteDivisors;
  if (divisors.includes(divisor)) return;
  const list = divisors.join(name === "cpu" ? " and " : ", ");
  at.at("divisor").invalid(resource, `only divisor's values ${list} are supported with the ${name} resource`);
}
