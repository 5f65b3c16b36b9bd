// Validates a CustomResourceDefinition: its group, names, conversion and status. Fields and messages are upstream's.
import {
  type CustomResourceDefinition,
  dns1035LabelProblems,
  dnsSubdomainProblems,
  type Problems,
  validateClientConfig,
} from "@keelson/api";
import { decodeBase64, text } from "@keelson/base";
import { kindProblems } from "../validation/embedded.ts";
import { approvalAnnotation, isProtectedGroup } from "./approval.ts";
import { isTrue } from "./conditions.ts";
import { validateLabel, validateVersions } from "./versions.ts";

type Spec = CustomResourceDefinition["spec"];

/** Adds to `problems` what is wrong with a new definition. */
export function validateDefinition(definition: CustomResourceDefinition, problems: Problems): void {
  const { metadata, spec } = definition;
  for (const field of ["generateName", "name"] as const)
    if (![`${spec.names.plural}.${spec.group}`, ""].includes(metadata[field] ?? ""))
      problems.at("metadata").at(field).invalid(metadata[field], 'must be spec.names.plural+"."+spec.group');
  validateShared(definition, [], problems);
}

/** Validates an update: a served CRD cannot become a different resource. */
export function validateDefinitionUpdate(
  definition: CustomResourceDefinition,
  old: CustomResourceDefinition,
  problems: Problems,
): void {
  const { spec } = definition;
  validateShared(definition, old.spec.versions, problems);
  const at = problems.at("spec");
  at.at("group").immutable(spec.group, old.spec.group);
  at.at("names.plural").immutable(spec.names.plural, old.spec.names.plural);
  if (!isTrue(old, "Established")) return;
  at.at("scope").immutable(spec.scope, old.spec.scope);
  at.at("names.kind").immutable(spec.names.kind, old.spec.names.kind);
  // Installers create a definition with a placeholder and inject the CA later, but may not break a working one.
  if (!hasValidCaBundle(spec) && hasValidCaBundle(old.spec))
    at.at("conversion.webhookClientConfig.caBundle").invalid(
      spec.conversion?.webhook?.clientConfig?.caBundle,
      "unable to load root certificates: unable to parse bytes as PEM block",
    );
}

export function validateDefinitionStatus({ status }: CustomResourceDefinition, problems: Problems): void {
  if (status?.acceptedNames !== undefined) validateNames(status.acceptedNames, problems.at("status.acceptedNames"));
}

function validateShared(definition: CustomResourceDefinition, stored: Spec["versions"], problems: Problems): void {
  const { spec } = definition;
  const at = problems.at("spec");
  const groupProblems = dnsSubdomainProblems(spec.group);
  if (spec.group === "") at.at("group").required();
  else if (groupProblems.length > 0) at.at("group").invalid(spec.group, groupProblems.join(","));
  else if (!spec.group.includes(".")) at.at("group").invalid(spec.group, "should be a domain with at least one dot");
  at.at("scope").oneOf(spec.scope, ["Cluster", "Namespaced"]);
  validateVersions(spec.versions, stored, at);
  for (const field of ["plural", "singular", "kind", "listKind"] as const)
    at.at("names").at(field).requiredText(spec.names[field]);
  validateNames(spec.names, at.at("names"));
  validateConversion(spec, at.at("conversion"));
  validateStoredVersions(definition, problems.at("status.storedVersions"));
  validateApproval(definition, problems.at("metadata.annotations").key(approvalAnnotation));
  if (spec.preserveUnknownFields === true)
    at.at("preserveUnknownFields").invalid(
      true,
      "cannot set to true, set x-kubernetes-preserve-unknown-fields to true in spec.versions[*].schema instead",
    );
}

function validateApproval({ metadata, spec }: CustomResourceDefinition, problems: Problems): void {
  const approval = metadata.annotations?.[approvalAnnotation] ?? "";
  if (!isProtectedGroup(spec.group) || /^unapproved|^[a-z][a-z\d+.-]*:\/\/[^/\s]+(?:\/|$)/i.test(approval)) return;
  const rule = `protected groups must have approval annotation "${approvalAnnotation}"`;
  const source = "see https://github.com/kubernetes/enhancements/pull/1111";
  if (approval === "") problems.required(`${rule}, ${source}`);
  else problems.invalid(approval, `${rule} with either a URL or a reason starting with "unapproved", ${source}`);
}

/** A version can be removed only after a migration has removed it from storedVersions. */
function validateStoredVersions({ spec, status }: CustomResourceDefinition, problems: Problems): void {
  const stored = status?.storedVersions ?? [];
  if (stored.length === 0) return problems.invalid(null, "must have at least one stored version");
  const unmatched = new Set(stored);
  for (const { name, storage } of spec.versions)
    if (storage && !unmatched.delete(name)) problems.invalid(stored, `must have the storage version ${name}`);
  problems.each(stored, (name, at) => {
    if (spec.versions.some((version) => version.name === name)) return;
    at.invalid(
      name,
      `missing from spec.versions; ${name} was previously a storage version, and must remain in spec.versions until a storage migration ensures no data remains persisted in ${name} and removes ${name} from status.storedVersions`,
    );
  });
}

function validateNames(names: Spec["names"], problems: Problems): void {
  const { plural, singular = "", kind, listKind = "" } = names;
  for (const [field, name] of Object.entries({ plural, singular }))
    if (name !== "") validateLabel(name, problems.at(field));
  for (const [field, name] of Object.entries({ kind, listKind }))
    if (name !== "") problems.at(field).invalidAll(name, kindProblems(name));
  problems.at("shortNames").each(names.shortNames, validateLabel);
  problems.at("categories").each(names.categories, validateLabel);
  if (kind !== "" && kind === listKind)
    problems.at("listKind").invalid(listKind, "kind and listKind may not be the same");
}

function validateConversion({ conversion, preserveUnknownFields }: Spec, problems: Problems): void {
  if (conversion === undefined) return;
  const { strategy, webhook } = conversion;
  const [atConfig, atVersions] = [problems.at("webhookClientConfig"), problems.at("conversionReviewVersions")];
  const versions = webhook?.conversionReviewVersions ?? [];
  problems.at("strategy").oneOf(strategy, ["None", "Webhook"]);
  if (strategy !== "None" && preserveUnknownFields === true)
    problems.at("strategy").invalid(strategy, "must be None if spec.preserveUnknownFields is true");
  if (strategy !== "Webhook") {
    const detail = "should not be set when strategy is not set to Webhook";
    if (webhook?.clientConfig !== undefined) atConfig.forbidden(detail);
    if (versions.length > 0) atVersions.forbidden(detail);
    return;
  }
  if (webhook?.clientConfig === undefined) atConfig.required("required when strategy is set to Webhook");
  else validateClientConfig(webhook.clientConfig, atConfig);
  for (const [index, version] of versions.entries())
    atVersions
      .index(index)
      .invalidAll(version, versions.indexOf(version) < index ? ["duplicate version"] : dns1035LabelProblems(version));
  if (versions.length === 0) atVersions.required();
  else if (!versions.includes("v1") && !versions.includes("v1beta1"))
    atVersions.invalid(versions, "must include at least one of v1, v1beta1");
}

function hasValidCaBundle({ conversion }: Spec): boolean {
  const bundle = conversion?.strategy === "Webhook" ? (conversion.webhook?.clientConfig?.caBundle ?? "") : "";
  const decoded = decodeBase64(bundle);
  return bundle === "" || (decoded.ok && text(decoded.bytes).includes("-----BEGIN CERTIFICATE-----"));
}
