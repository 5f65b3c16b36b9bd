// A container's environment: literal values, references to the pod, its resources, ConfigMaps and Secrets. Values
// found earlier may be used in later ones as $(NAME). A value reaches the container unchanged, or the container does not start.
import type { ConfigMap, Container, EnvVar, FileKeySelector, Pod, Secret } from "@keelson/api";
import { decodeBase64, strictText } from "@keelson/base";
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
  const variables = new Map<string, Value>(input.services);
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
    if (typeof value !== "string" && "problem" in value) return { ok: false, message: value.problem };
    variables.set(variable.name, value);
  }
  return asText(variables);
}

/** Bytes of a Secret that are not UTF-8. They do no harm if a later variable of the same name replaces them. */
type Binary = { readonly source: string };
type Value = string | Binary;

/**
 * Runtimes pass the environment on as JSON, which would turn each byte that is not UTF-8 into U+FFFD. They reject a NUL
 * byte themselves, but runc quotes the value when it does, and that message would become the pod's status.
 */
function asText(values: ReadonlyMap<string, Value>): Environment {
  const variables = new Map<string, string>();
  for (const [name, value] of values) {
    const refuse = (reason: string): Environment => ({
      ok: false,
      message: `environment variable "${name}" cannot be set: ${reason}; mount the value as a file instead`,
    });
    if (typeof value !== "string") return refuse(`${value.source} is not valid UTF-8`);
    if (value.includes("\0")) return refuse("its value contains a NUL byte");
    variables.set(name, value);
  }
  return { ok: true, variables };
}

type Reference = { readonly name?: string | undefined; readonly optional?: boolean | undefined } | undefined;
type Data = Readonly<Record<string, Value>>;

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
  const entries = Object.entries(found.data ?? {});
  return Object.fromEntries(
    entries.map(([key, value]) => [key, decodedText(value) ?? { source: `key "${key}" of secret "${name}"` }]),
  );
}

type Problem = { readonly problem: string };

function valueOf(
  input: EnvironmentInput,
  variable: EnvVar,
  known: ReadonlyMap<string, Value>,
): Value | Problem | undefined {
  const source = variable.valueFrom;
  if (source === undefined) return expandValue(variable.value ?? "", known);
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

/** A text that refers to bytes which are not UTF-8 is as unusable as they are. */
function expandValue(text: string, known: ReadonlyMap<string, Value>): Value {
  let binary: Binary | undefined;
  const get = (name: string): string | undefined => {
    const value = known.get(name);
    if (typeof value !== "object") return value;
    binary = value;
    return "";
  };
  const expanded = expandReferences(text, { get });
  return binary ?? expanded;
}

/** `$(NAME)` becomes the value of an earlier variable; `$$(NAME)` stays as `$(NAME)`; unknown names stay as they are. */
export function expandReferences(value: string, known: Pick<ReadonlyMap<string, string>, "get">): string {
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

/** Undefined if the bytes are not UTF-8. */
function decodedText(base64: string): string | undefined {
  const decoded = decodeBase64(base64);
  return decoded.ok ? strictText(decoded.bytes) : undefined;
}
