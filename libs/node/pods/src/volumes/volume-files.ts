// Computes the paths, contents and modes of a ConfigMap, Secret, downward API or projected volume. Error messages are
// those of upstream's kubelet.
import type {
  ClusterTrustBundle,
  ConfigMap,
  DownwardAPIVolumeFile,
  KeyToPath,
  Pod,
  PodCertificateProjection,
  Secret,
  ServiceAccountTokenProjection,
  Volume,
  VolumeProjection,
} from "@keelson/api";
import { decodeBase64, utf8 } from "@keelson/base";
import { fieldValue, type References } from "../config/environment.ts";
import { resourceValue, type Allocatable } from "../config/resource-value.ts";
import { cleanPath, filePathProblem } from "./layout.ts";
import { trustAnchors } from "./trust-anchors.ts";

export type VolumeFile = {
  readonly bytes: Uint8Array;
  readonly mode: number;
  /** Owner; undefined: the kubelet's own. */
  readonly uid?: number | undefined;
};

/** By path in the volume. */
export type VolumeFiles = ReadonlyMap<string, VolumeFile>;

export type VolumeFilesResult =
  | { readonly ok: true; readonly files: VolumeFiles }
  | { readonly ok: false; readonly message: string };

/** The sources of a file-based volume, in order; later ones override earlier ones. */
export type FilesSource = {
  readonly sources: readonly VolumeProjection[];
  readonly defaultMode: number;
};

/** A private key and its certificate chain, both PEM, or why there is none. */
export type PodCredential = { readonly key: string; readonly chain: string } | { readonly problem: string };

export type VolumeFilesInput = {
  readonly pod: Pod;
  readonly source: FilesSource;
  readonly references: References;
  /** The token that was asked for, or why there is none. */
  readonly token: (request: ServiceAccountTokenProjection) => { readonly token: string } | { readonly problem: string };
  /** All ClusterTrustBundles; needed only for a volume that projects some. */
  readonly trustBundles?: readonly ClusterTrustBundle[] | undefined;
  readonly credentials?: ReadonlyMap<PodCertificateProjection, PodCredential> | undefined;
  readonly allocatable: Allocatable;
};

const modeDefault = 0o644;

/** Undefined when the volume is of another type. */
export function filesSource({ configMap, secret, downwardAPI, projected }: Volume): FilesSource | undefined {
  if (configMap !== undefined) return { sources: [{ configMap }], defaultMode: configMap.defaultMode ?? modeDefault };
  if (secret !== undefined) {
    const { secretName: name, items, optional } = secret;
    return { sources: [{ secret: { name, items, optional } }], defaultMode: secret.defaultMode ?? modeDefault };
  }
  if (downwardAPI !== undefined)
    return { sources: [{ downwardAPI }], defaultMode: downwardAPI.defaultMode ?? modeDefault };
  return projected === undefined
    ? undefined
    : { sources: projected.sources ?? [], defaultMode: projected.defaultMode ?? modeDefault };
}

/** All files of the volume, or all errors. */
export function volumeFiles(input: VolumeFilesInput): VolumeFilesResult {
  const files = new Map<string, VolumeFile>();
  const problems = new Set<string>();
  for (const source of input.source.sources) {
    const found = filesOf(input, source);
    if (typeof found === "string") problems.add(found);
    else for (const [path, file] of found) files.set(path, file);
  }
  for (const path of files.keys()) {
    const problem = filePathProblem(path);
    if (problem !== undefined) problems.add(problem);
  }
  const [first, ...more] = problems;
  if (first !== undefined) return { ok: false, message: more.length === 0 ? first : `[${[...problems].join(", ")}]` };
  return { ok: true, files: new Map([...files].map(([path, file]) => [cleanPath(path), file])) };
}

type Found = readonly (readonly [path: string, file: VolumeFile])[] | string;

function filesOf(input: VolumeFilesInput, source: VolumeProjection): Found {
  const { configMap, secret, downwardAPI, serviceAccountToken, clusterTrustBundle, podCertificate } = source;
  if (configMap !== undefined) {
    const found = input.references.configMap(configMap.name ?? "");
    if (found === undefined && configMap.optional !== true) return `configmap "${configMap.name ?? ""}" not found`;
    return keyedFiles(input, configMap, { data: configMapData(found), kind: "config" });
  }
  if (secret !== undefined) {
    const found = input.references.secret(secret.name ?? "");
    if (found === undefined && secret.optional !== true) return `secret "${secret.name ?? ""}" not found`;
    return keyedFiles(input, secret, { data: secretData(found), kind: "secret" });
  }
  if (downwardAPI !== undefined) return downwardFiles(input, downwardAPI.items ?? []);
  if (serviceAccountToken !== undefined) return tokenFile(input, serviceAccountToken);
  if (podCertificate !== undefined) return credentialFiles(input, podCertificate);
  if (clusterTrustBundle === undefined) return [];
  const anchors = trustAnchors(clusterTrustBundle, input.trustBundles ?? []);
  return "problem" in anchors ? anchors.problem : [[clusterTrustBundle.path, credentialFile(input, anchors.pem)]];
}

type Selection = { readonly items?: readonly KeyToPath[] | undefined; readonly optional?: boolean | undefined };
type Keyed = { readonly data: ReadonlyMap<string, Uint8Array>; readonly kind: "config" | "secret" };

function keyedFiles({ source }: VolumeFilesInput, { items = [], optional }: Selection, { data, kind }: Keyed): Found {
  if (items.length === 0) return [...data].map(([key, bytes]) => [key, { bytes, mode: source.defaultMode }] as const);
  const files: [string, VolumeFile][] = [];
  for (const { key, path, mode } of items) {
    const bytes = data.get(key);
    if (bytes !== undefined) files.push([path, { bytes, mode: mode ?? source.defaultMode }]);
    else if (optional !== true)
      return `${kind === "config" ? "configmap " : ""}references non-existent ${kind} key: ${key}`;
  }
  return files;
}

function configMapData(map: ConfigMap | undefined): ReadonlyMap<string, Uint8Array> {
  const binary = Object.entries(map?.binaryData ?? {}).map(([key, value]) => [key, decoded(value)] as const);
  const plain = Object.entries(map?.data ?? {}).map(([key, value]) => [key, utf8(value)] as const);
  return new Map([...binary, ...plain]);
}

function secretData(secret: Secret | undefined): ReadonlyMap<string, Uint8Array> {
  return new Map(Object.entries(secret?.data ?? {}).map(([key, value]) => [key, decoded(value)]));
}

/** Data is validated on write; invalid base64 is read as empty. */
function decoded(base64: string): Uint8Array {
  const found = decodeBase64(base64);
  return found.ok ? found.bytes : new Uint8Array(0);
}

function downwardFiles(input: VolumeFilesInput, items: readonly DownwardAPIVolumeFile[]): Found {
  const files: [string, VolumeFile][] = [];
  for (const { path, mode = input.source.defaultMode, fieldRef, resourceFieldRef } of items) {
    let value = "";
    if (fieldRef !== undefined) value = fieldValue({ pod: input.pod, hostIps: [], podIps: [] }, fieldRef.fieldPath);
    else if (resourceFieldRef !== undefined) {
      const found = resourceValue(input.pod, undefined, resourceFieldRef, input.allocatable);
      if (!found.ok) return found.message;
      value = found.value;
    }
    files.push([path, { bytes: utf8(value), mode }]);
  }
  return files;
}

function tokenFile(input: VolumeFilesInput, request: ServiceAccountTokenProjection): Found {
  const found = input.token(request);
  return "problem" in found
    ? `failed to fetch token: ${found.problem}`
    : [[request.path, credentialFile(input, found.token)]];
}

function credentialFiles(input: VolumeFilesInput, projection: PodCertificateProjection): Found {
  const found = input.credentials?.get(projection) ?? { problem: "credential bundle is not issued yet" };
  if ("problem" in found) return found.problem;
  const { credentialBundlePath = "", keyPath = "", certificateChainPath = "" } = projection;
  const contents = [
    [credentialBundlePath, found.key + found.chain],
    [keyPath, found.key],
    [certificateChainPath, found.chain],
  ] as const;
  return contents.filter(([path]) => path !== "").map(([path, pem]) => [path, credentialFile(input, pem)]);
}

/** A token, key or certificate file is not world-readable if all containers run as one user, or if fsGroup is set. */
function credentialFile({ pod, source }: VolumeFilesInput, content: string): VolumeFile {
  const uid = commonUser(pod);
  const isPrivate = uid !== undefined || pod.spec?.securityContext?.fsGroup !== undefined;
  return { bytes: utf8(content), mode: isPrivate ? 0o600 : source.defaultMode, uid };
}

/** The UID that all containers run as; undefined if any is unset or they differ. */
function commonUser({ spec }: Pod): number | undefined {
  const users = [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])].map(
    ({ securityContext }) => securityContext?.runAsUser ?? spec?.securityContext?.runAsUser,
  );
  return users.every((user) => user === users[0]) ? users[0] : undefined;
}
