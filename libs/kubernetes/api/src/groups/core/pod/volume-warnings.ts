// Warnings about a pod's volumes: plug-ins that Kubernetes has removed, and files that get in each other's way.
import type { Volume, VolumeProjection } from "../../../gen/core-v1.ts";
import { warningsMax } from "../../../limits.ts";
import { claimSpecWarnings } from "../persistent-volume-claim/spec.ts";
import { certificatePathFields } from "./file-volumes.ts";

/** A file in a volume; `origin` names its source within a projected volume. */
type File = { readonly path: string; readonly origin?: string };

const removed = (deprecatedIn: number, removedIn: number): string =>
  `deprecated in v1.${deprecatedIn}, non-functional in v1.${removedIn}+`;

const deprecatedSources: ReadonlyMap<string, string> = new Map([
  ["cephfs", `cephfs: ${removed(28, 31)}`],
  ["flocker", `flocker: ${removed(22, 25)}`],
  ["gitRepo", "gitRepo: deprecated in v1.11, and disabled by default in v1.33+"],
  ["glusterfs", `glusterfs: ${removed(25, 26)}`],
  ["photonPersistentDisk", `photonPersistentDisk: ${removed(11, 16)}`],
  ["quobyte", `quobyte: ${removed(22, 25)}`],
  ["rbd", `rbd: ${removed(28, 31)}`],
  ["scaleIO", `scaleIO: ${removed(16, 22)}`],
  ["storageos", `storageOS: ${removed(22, 25)}`],
]);

export function* volumeWarnings(volumes: readonly Volume[], path: string): Generator<string, void> {
  for (const [index, volume] of volumes.entries()) {
    for (const source of Object.keys(volume))
      if (deprecatedSources.has(source)) yield `${path}[${index}].${deprecatedSources.get(source)}`;
    const claim = volume.ephemeral?.volumeClaimTemplate?.spec;
    if (claim !== undefined) yield* claimSpecWarnings(claim, `${path}[${index}].ephemeral.volumeClaimTemplate.spec`);
    if (volume.projected?.sources?.some((source) => Object.keys(source).length === 0) === true)
      yield `volume "${volume.name}" (Projected) has no sources provided`;
    const [source, files] = filesOf(volume);
    if (files.length > 1)
      for (const overlap of overlapsOf(files))
        yield `volume "${volume.name}" (${source}): overlapping paths: ${overlap}`;
  }
}

function filesOf({ configMap, downwardAPI, projected, secret }: Volume): [source: string, files: readonly File[]] {
  if (configMap !== undefined) return [`ConfigMap ${JSON.stringify(configMap.name)}`, configMap.items ?? []];
  if (secret !== undefined) return [`Secret ${JSON.stringify(secret.secretName)}`, secret.items ?? []];
  if (downwardAPI !== undefined) return ["DownwardAPI", downwardAPI.items ?? []];
  return ["Projected", (projected?.sources ?? []).flatMap(projectedFiles)];
}

function projectedFiles(source: VolumeProjection): File[] {
  const { clusterTrustBundle: bundle, podCertificate, serviceAccountToken: token } = source;
  if (token !== undefined) return [{ path: token.path, origin: "ServiceAccountToken" }];
  if (bundle !== undefined)
    return [{ path: bundle.path, origin: `ClusterTrustBundle ${JSON.stringify(bundle.name ?? bundle.signerName)}` }];
  if (podCertificate !== undefined)
    return certificatePathFields
      .toReversed()
      .map((field) => ({ path: podCertificate[field] ?? "", origin: `PodCertificate ${certificateFiles[field]}` }));
  const { configMap, downwardAPI, secret } = source;
  const [origin, files] = filesOf({
    name: "",
    configMap,
    downwardAPI,
    secret: secret && { ...secret, secretName: secret.name },
  });
  return files.map(({ path }) => ({ path, origin }));
}

const certificateFiles = { credentialBundlePath: "credential bundle", keyPath: "key", certificateChainPath: "chain" };

/** Pairs of files with one path, or of which one is a directory of the other. Only the first files are compared. */
function* overlapsOf(files: readonly File[]): Generator<string, void> {
  const earlier: { readonly directory: string; readonly text: string }[] = [];
  for (const { origin, path } of files.slice(0, warningsMax)) {
    const name = path.slice(0, path.split("").findLastIndex((letter) => letter !== "/") + 1);
    if (name === "") continue;
    const file = { directory: `${name}/`, text: JSON.stringify(name) + (origin === undefined ? "" : ` (${origin})`) };
    for (const { directory, text } of earlier)
      if (directory.startsWith(file.directory) || file.directory.startsWith(directory))
        yield `${file.text} with ${text}`;
    earlier.push(file);
  }
}
