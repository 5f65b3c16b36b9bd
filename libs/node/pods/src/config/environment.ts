// A container's environment: literal values, references to the pod, its resources, ConfigMaps and Secrets. Values
// found earlier may be used in later ones as $(NAME).
import type { ConfigMap, Container, EnvVar, FileKeySelector, Pod, Secret } from "@keelson/api";
import { decodeBase64, strictText } from "@keelson/base";
import { replacedText } from "./replaced-text.ts";
import { envFileValue } from "./env-file.ts";
import { formatMap } from "./format-map.ts";
import { resourceValue, type Allocatable } from "./resource-value.ts";

/** The objects that environments and volumes refer to; undefined when missing. */
export type References = {
  configMap(name: string): ConfigMap | undefined;
  secret(name: string): Secret | undefined;
};

export type EnvironmentInput = {
  readonly pod: Pod;
  readonly container: Container;
  readonly references: References;
  /** Service environment variables; the container's own take precedence. */
  readonly services: ReadonlyMap<string, string>;
  /** The text of a file in one of the pod's volumes; undefined if it does not exist. */
  readonly file?: (selector: FileKeySelector) => string | undefined;
  readonly allocatable: Allocatable;
  readonly hostIps: readonly string[];
  readonly podIps: readonly string[];
};

export type Environment =
  | { readonly ok: true; readonly variables: ReadonlyMap<string, string> }
  /** The message kubelets show with CreateContainerConfigError. */
  | { readonly ok: false; readonly message: string };

export function environmentOf(input: EnvironmentInput): Environment {
  const variables = new Map<string, string>(input.services);
  for (const source of input.container.envFrom ?? []) {
    const found =
      source.configMapRef === undefined
        ? secretData(input, source.secretRef)
        : configMapData(input, source.configMapRef);
    if (typeof found === "string") return { ok: false, message: found };
    for (const [name, value] of Object.entries(found)) variables.set((source.prefix ?? "") + name, value);
  }
  for (const variable of input.container.env ?? []) {
    const value = valueOf(input, variable, variables);
    if (value === undefined) continue;
    if (typeof value !== "string") return { ok: false, message: value.problem };
    variables.set(variable.name, value);
  }
  return { ok: true, variables };
}

type Reference = { readonly name?: string | undefined; readonly optional?: boolean | undefined } | undefined;
type Data = Readonly<Record<string, string>>;

function configMapData({ references }: EnvironmentInput, reference: Reference): Data | string {
  const name = reference?.name ?? "";
  const found = references.configMap(name);
  if (found === undefined) return reference?.optional === true ? {} : `configmap "${name}" not found`;
  return found.data ?? {};
}

function secretData({ references }: EnvironmentInput, reference: Reference): Data | string {
  const name = reference?.name ?? "";
  const found = references.secret(name);
  if (found === undefined) return reference?.optional === true ? {} : `secret "${name}" not found`;
  return Object.fromEntries(Object.entries(found.data ?? {}).map(([key, value]) => [key, decodedText(value)]));
}

type Problem = { readonly problem: string };

function valueOf(
  input: EnvironmentInput,
  variable: EnvVar,
  known: ReadonlyMap<string, string>,
): string | Problem | undefined {
  const source = variable.valueFrom;
  if (source === undefined) return expandReferences(variable.value ?? "", known);
  if (source.fieldRef !== undefined) return fieldValue(input, source.fieldRef.fieldPath);
  if (source.resourceFieldRef !== undefined) {
    const found = resourceValue(input.pod, input.container, source.resourceFieldRef, input.allocatable);
    return found.ok ? found.value : { problem: found.message };
  }
  if (source.fileKeyRef !== undefined) return fileValue(input.file?.(source.fileKeyRef), source.fileKeyRef);
  const { configMapKeyRef, secretKeyRef } = source;
  const reference = configMapKeyRef ?? secretKeyRef;
  if (reference === undefined) return "";
  const data = configMapKeyRef === undefined ? secretData(input, reference) : configMapData(input, reference);
  if (typeof data === "string") return { problem: data };
  if (Object.hasOwn(data, reference.key)) return data[reference.key];
  if (reference.optional === true) return undefined;
  const kind = configMapKeyRef === undefined ? "Secret" : "ConfigMap";
  return {
    problem: `couldn't find key ${reference.key} in ${kind} ${input.pod.metadata?.namespace}/${reference.name ?? ""}`,
  };
}

function fileValue(file: string | undefined, selector: FileKeySelector): string | Problem | undefined {
  const { key, optional = false, path, volumeName } = selector;
  const where = `file "${path}" of volume "${volumeName}"`;
  if (file === undefined) return optional ? undefined : { problem: `couldn't find the ${where}` };
  const found = envFileValue(file, key);
  if (!found.ok) return { problem: `couldn't parse line ${found.line} of the ${where}: expected NAME='value'` };
  return found.value ?? (optional ? undefined : { problem: `environment variable key "${key}" not found in ${where}` });
}

/** `$(NAME)` becomes the value of an earlier variable; `$$(NAME)` stays as `$(NAME)`; unknown names stay as they are. */
export function expandReferences(value: string, known: ReadonlyMap<string, string>): string {
  return value.replace(/\$\$|\$\(([^)]*)\)/g, (match, name: string | undefined) =>
    match === "$$" ? "$" : (known.get(name ?? "") ?? match),
  );
}

/** The value of a downward API field; fields that the pod does not have are empty. */
export function fieldValue(input: Pick<EnvironmentInput, "pod" | "hostIps" | "podIps">, path: string): string {
  const { metadata, spec } = input.pod;
  const keyed = /^metadata\.(labels|annotations)\['(.*)'\]$/.exec(path);
  if (keyed !== null) {
    const map = metadata?.[keyed[1] as "labels" | "annotations"] ?? {};
    return Object.entries(map).find(([key]) => key === keyed[2])?.[1] ?? "";
  }
  switch (path) {
    case "metadata.name":
      return metadata?.name ?? "";
    case "metadata.namespace":
      return metadata?.namespace ?? "";
    case "metadata.uid":
      return metadata?.uid ?? "";
    case "metadata.labels":
      return formatMap(metadata?.labels);
    case "metadata.annotations":
      return formatMap(metadata?.annotations);
    case "spec.nodeName":
      return spec?.nodeName ?? "";
    case "spec.serviceAccountName":
      return spec?.serviceAccountName ?? "";
    case "status.hostIP":
      return input.hostIps[0] ?? "";
    case "status.hostIPs":
      return input.hostIps.join(",");
    case "status.podIP":
      return input.podIps[0] ?? "";
    case "status.podIPs":
      return input.podIps.join(",");
    default:
      return "";
  }
}

/** Secret data is validated on write; invalid base64 is read as empty. */
function decodedText(base64: string): string {
  const decoded = decodeBase64(base64);
  return decoded.ok ? (strictText(decoded.bytes) ?? replacedText(decoded.bytes)) : "";
}
