// Turns the files of a `staticManifestsDir` into webhook configurations, or into policies and bindings. They are
// defaulted and validated like objects of the API, and must not depend on any such object.
import { expressionProblems } from "@keelson/admission";
import {
  builtinKinds,
  childAt,
  decodeBody,
  formatYaml,
  invalid,
  isJsonObject,
  type Kind,
  type KubeObject,
  objectsAt,
  parseYaml,
  strategyOf,
  stringAt,
} from "@keelson/api";
import { AppError, utf8 } from "@keelson/base";
import { finishCreate } from "@keelson/rest";
import { expectedOf } from "../request/body.ts";

/** The plugins that load manifests, and the kinds that each takes. */
export const manifestKinds = {
  MutatingAdmissionPolicy: ["MutatingAdmissionPolicy", "MutatingAdmissionPolicyBinding"],
  MutatingAdmissionWebhook: ["MutatingWebhookConfiguration"],
  ValidatingAdmissionPolicy: ["ValidatingAdmissionPolicy", "ValidatingAdmissionPolicyBinding"],
  ValidatingAdmissionWebhook: ["ValidatingWebhookConfiguration"],
} as const;

export type ManifestPlugin = keyof typeof manifestKinds;

export type ManifestFile = { readonly path: string; readonly text: string };

/** The name of every manifest ends with it, and that of no new object in the API. */
export const staticSuffix = ".static.k8s.io";

type Manifest = { readonly path: string; readonly kind: Kind; readonly object: KubeObject };

/** Returns the objects by resource, in the order of their names. Throws AppError `file.invalid`. */
export function parseManifests(plugin: ManifestPlugin, files: readonly ManifestFile[]): Map<string, KubeObject[]> {
  const manifests = files.flatMap((file) =>
    documentsOf(file).map((document) => manifestOf(plugin, file.path, document)),
  );
  const byResource = new Map<string, KubeObject[]>();
  for (const manifest of manifests) {
    const { path, kind, object } = manifest;
    const problem = manifestProblem(manifest, manifests);
    if (problem !== undefined) throw invalidFile(path, `${kind.kind} "${object.metadata.name}": ${problem}`);
    byResource.set(kind.resource, [...(byResource.get(kind.resource) ?? []), object]);
  }
  for (const objects of byResource.values())
    objects.sort((a, b) => ((a.metadata.name ?? "") < (b.metadata.name ?? "") ? -1 : 1));
  return byResource;
}

/** The documents of a file, with each list replaced by its items. */
function documentsOf({ path, text }: ManifestFile): readonly unknown[] {
  return text.split(/^---(?=\s|$)/m).flatMap((source) => {
    const parsed = parseYaml(source);
    if (!parsed.ok) throw invalidFile(path, parsed.message);
    if (parsed.duplicates.length > 0) throw invalidFile(path, parsed.duplicates.join("; "));
    return parsed.value === null ? [] : itemsOf(parsed.value);
  });
}

function itemsOf(document: unknown): readonly unknown[] {
  if (!isJsonObject(document)) return [document];
  const { items, apiVersion } = document;
  const kind = stringAt(document, "kind");
  if (!kind.endsWith("List") || !Array.isArray(items)) return [document];
  const type = kind === "List" ? {} : { apiVersion, kind: kind.slice(0, -"List".length) };
  return items.flatMap((item: unknown) => itemsOf(isJsonObject(item) ? { ...type, ...item } : item));
}

function manifestOf(plugin: ManifestPlugin, path: string, document: unknown): Manifest {
  const allowed: readonly string[] = manifestKinds[plugin];
  const name = isJsonObject(document) ? stringAt(document, "kind") : "";
  const kind = allowed.includes(name) ? builtinKinds.byKind("admissionregistration.k8s.io", "v1", name) : undefined;
  if (kind === undefined) throw invalidFile(path, `${plugin} takes only ${allowed.join(" and ")}, not "${name}"`);
  const options = { expected: expectedOf(kind), fieldValidation: "Strict" } as const;
  const decoded = decodeBody(utf8(formatYaml(document)), "application/yaml", options);
  if (!decoded.ok) throw invalidFile(path, decoded.status.message);
  const strategy = strategyOf(kind);
  const target = { kind, namespace: "", name: decoded.object.metadata.name ?? "" };
  const generated = { uid: `manifest/${target.name}`, now: "1970-01-01T00:00:00Z", suffix: "" };
  const created = finishCreate(strategy.defaults(decoded.object), target, strategy, generated);
  if (!created.ok) throw invalidFile(path, created.status.message);
  const problems = expressionProblems(created.object);
  if (problems.length > 0) throw invalidFile(path, invalid(kind, target.name, problems).message);
  return { path, kind, object: created.object };
}

function manifestProblem(manifest: Manifest, all: readonly Manifest[]): string | undefined {
  const { kind, object } = manifest;
  const { name = "" } = object.metadata;
  const find = (kindName: string, wanted: string): Manifest | undefined =>
    all.find((other) => other.kind.kind === kindName && other.object.metadata.name === wanted);
  if (!name.endsWith(staticSuffix)) return `must have a name ending with "${staticSuffix}"`;
  const first = find(kind.kind, name);
  if (first !== manifest) return `duplicate name, also in ${first?.path}`;
  if (objectsAt(object, "webhooks").some((webhook) => childAt(childAt(webhook, "clientConfig"), "service")))
    return "clientConfig.service is not supported for static manifests; use clientConfig.url";
  for (const field of ["paramKind", "paramRef"])
    if (childAt(childAt(object, "spec"), field)) return `spec.${field} is not supported for static manifests`;
  const policyName = stringAt(object, "spec", "policyName");
  if (kind.kind.endsWith("Binding") && find(kind.kind.replace(/Binding$/, ""), policyName) === undefined)
    return `policy "${policyName}" does not exist in the manifest directory`;
  return undefined;
}

function invalidFile(path: string, problem: string): AppError {
  return new AppError("file.invalid", `${path}: ${problem}`);
}
