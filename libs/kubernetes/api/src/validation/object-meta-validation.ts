// Rules for the metadata of every object.
import type { Kind } from "../kinds/kind.ts";
import type { KubeObject } from "../object/kube-object.ts";
import { mapBytes } from "../values/byte-length.ts";
import { dnsLabelProblems, dnsSubdomainProblems, labelKeyProblems, labelValueProblems } from "./names.ts";
import type { Problems } from "./problems.ts";

const annotationBytesMax = 256 * 1024;
const standardFinalizers: ReadonlySet<string> = new Set(["kubernetes", "foregroundDeletion", "orphan"]);

/** The groups that, like custom resources, allow finalizers without a domain. */
const groupsWithAnyFinalizer =
  /^(admissionregistration|apiextensions|apiregistration|coordination|node)\.k8s\.io$|^policy$/;

/** Checks name, namespace, labels, annotations, owners and finalizers. */
export function validateObjectMeta(
  object: KubeObject,
  kind: Pick<Kind, "namespaced">,
  nameRule: (name: string) => readonly string[],
  problems: Problems,
): void {
  const { metadata } = object;
  if (metadata.generateName !== undefined && metadata.generateName !== "") {
    // A prefix may end with a dash.
    const sampleName = metadata.generateName.replace(/(?<=.)-$/, "a");
    problems.at("generateName").invalidAll(metadata.generateName, nameRule(sampleName));
  }
  if (metadata.name !== undefined && metadata.name !== "")
    problems.at("name").invalidAll(metadata.name, nameRule(metadata.name));
  if (kind.namespaced) {
    if ((metadata.namespace ?? "") === "") problems.at("namespace").required();
    else problems.at("namespace").invalidAll(metadata.namespace, dnsLabelProblems(metadata.namespace as string));
  } else if ((metadata.namespace ?? "") !== "") problems.at("namespace").forbidden("not allowed on this type");
  problems.at("generation").nonNegative(metadata.generation);
  validateClientMetadata(metadata, problems);
}

/** Checks the metadata that an update may change. */
export function validateClientMetadata(metadata: KubeObject["metadata"], problems: Problems): void {
  validateLabels(metadata.labels, problems.at("labels"));
  validateAnnotations(metadata.annotations, problems.at("annotations"));
  validateOwners(metadata.ownerReferences ?? [], problems.at("ownerReferences"));
  const { finalizers = [] } = metadata;
  for (const finalizer of finalizers) problems.at("finalizers").optionalText(finalizer, labelKeyProblems);
  if (finalizers.includes("orphan") && finalizers.includes("foregroundDeletion"))
    problems.at("finalizers").invalid(finalizers, "finalizer orphan and foregroundDeletion cannot be both set");
}

/** Most built-in kinds require that a finalizer has a domain. */
export function validateFinalizerDomains({ metadata }: KubeObject, kind: Kind, problems: Problems): void {
  if (metadata.finalizers === undefined || kind.definition === undefined) return;
  if (kind.definition === "core.v1.Event" || groupsWithAnyFinalizer.test(kind.group)) return;
  problems.at("finalizers").each(metadata.finalizers, (name, at) => at.optionalText(name, finalizerDomainProblems));
}

export function finalizerDomainProblems(name: string): string[] {
  return name.includes("/") || standardFinalizers.has(name)
    ? []
    : ["name is neither a standard finalizer name nor is it fully qualified"];
}

export function validateLabels(labels: Readonly<Record<string, string>> | undefined, problems: Problems): void {
  for (const [key, value] of Object.entries(labels ?? {})) {
    problems.invalidAll(key, labelKeyProblems(key));
    problems.invalidAll(value, labelValueProblems(value));
  }
}

export function validateAnnotations(
  annotations: Readonly<Record<string, string>> | undefined,
  problems: Problems,
): void {
  for (const key of Object.keys(annotations ?? {})) problems.invalidAll(key, labelKeyProblems(key.toLowerCase()));
  if (!annotationsFit(annotations)) problems.tooLong(annotationBytesMax);
}

export function annotationsFit(annotations: Readonly<Record<string, string>> = {}): boolean {
  return mapBytes(annotations) <= annotationBytesMax;
}

function validateOwners(owners: NonNullable<KubeObject["metadata"]["ownerReferences"]>, problems: Problems): void {
  problems.each(owners, (owner, at) => {
    for (const field of ["apiVersion", "kind", "name", "uid"] as const)
      if (owner[field] === "") at.at(field).required("must not be empty");
    if (!/^$|^([^/]*\/)?[^/]+$/.test(owner.apiVersion))
      at.at("apiVersion").invalid(owner.apiVersion, "must be <group>/<version> or <version>");
    if (owner.kind === "Event" && owner.apiVersion === "v1")
      at.invalid(owner, "/v1, Kind=Event is disallowed from being an owner");
  });
  const [first, ...others] = owners.filter(({ controller }) => controller).map(({ kind, name }) => `${kind}/${name}`);
  for (const other of others)
    problems.invalid(
      owners,
      `Only one reference can have Controller set to true. Found "true" in references for ${first} and ${other}`,
    );
}

/** The rule for names where a kind has none of its own. */
export const defaultNameRule: (name: string) => readonly string[] = dnsSubdomainProblems;
