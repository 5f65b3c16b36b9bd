// Sets up and updates the volumes whose directories and files the kubelet creates: emptyDir, configMap, secret, downwardAPI and
// projected.
import type { Pod, PodCertificateProjection, ServiceAccountTokenProjection } from "@keelson/api";
import { AppError, text } from "@keelson/base";
import {
  volumeFiles,
  type Allocatable,
  type FilesSource,
  type PodCredential,
  type VolumeFiles,
  type VolumeSetup,
} from "@keelson/pods";
import { replaceFiles } from "./atomic-files.ts";
import { makeDirectories } from "./directories.ts";
import type { Mounts } from "./mounts.ts";
import type { UsedObjects } from "./objects.ts";
import type { PodCertificates } from "./pod-certificates.ts";
import type { PodTokens, TokenAnswer } from "./pod-tokens.ts";
import { sourceObjects } from "./source-objects.ts";
import type { TrustBundles } from "./trust-bundles.ts";

type World = Parameters<typeof replaceFiles>[0] & {
  readonly mounts: Mounts;
  readonly objects: UsedObjects;
  readonly trustBundles: TrustBundles;
  readonly allocatable: () => Allocatable;
};
type Own = VolumeSetup & { readonly kind: "own" };
type Owner = { readonly pod: Pod; readonly tokens: PodTokens; readonly certificates: PodCertificates };

/** Returns an error message, or undefined on success. */
export async function setUpOwn(world: World, known: Owner, setup: Own, directory: string): Promise<string | undefined> {
  const gid = known.pod.spec?.securityContext?.fsGroup;
  const [wanted] = await Promise.all([
    setup.files === undefined ? undefined : filesOf(world, known, setup.files, directory),
    makeOwn(world, known.pod, setup, directory),
  ]);
  if (typeof wanted === "string") return wanted;
  if (wanted !== undefined) await replaceFiles(world, directory, wanted, gid);
  return undefined;
}

/** Once a container has run, the mode of an existing emptyDir is its own business. */
async function makeOwn(world: World, pod: Pod, setup: Own, directory: string): Promise<void> {
  const { files } = world;
  const gid = pod.spec?.securityContext?.fsGroup;
  let isNew = (await files.look(directory)) === undefined;
  await makeDirectories(files, directory);
  if (setup.memory && !(await world.mounts.has(directory))) {
    await world.mounts.tmpfs(directory, setup.sizeBytes);
    isNew = true;
  }
  if (!isNew && setup.files === undefined && hasRun(pod)) return;
  const mode = 0o777 | (setup.memory ? 0o1000 : 0) | (gid === undefined ? 0 : 0o2000);
  if (isNew || (await files.look(directory))?.mode !== mode) await files.change(directory, { gid, mode });
}

/** The files as they are to be now, or what is missing. */
async function filesOf(
  world: World,
  known: Owner,
  source: FilesSource,
  directory: string,
): Promise<VolumeFiles | string> {
  const { pod, tokens } = known;
  const answers = new Map<string, TokenAnswer>();
  const ask = async (request: ServiceAccountTokenProjection): Promise<void> => {
    answers.set(request.path, await tokens.get(pod, request, () => fileOnDisk(world, directory, request.path)));
  };
  const [references] = await Promise.all([
    sourceObjects(world.objects, pod, source),
    ...source.sources.map(({ serviceAccountToken }) =>
      serviceAccountToken === undefined ? undefined : ask(serviceAccountToken),
    ),
  ]);
  const credentials = new Map<PodCertificateProjection, PodCredential>();
  const volume = { directory, read: (path: string) => fileOnDisk(world, directory, path) };
  for (const { podCertificate } of source.sources)
    if (podCertificate !== undefined)
      credentials.set(podCertificate, await known.certificates.get(pod, podCertificate, volume));
  const hasBundles = source.sources.some(({ clusterTrustBundle }) => clusterTrustBundle !== undefined);
  const result = volumeFiles({
    credentials,
    trustBundles: hasBundles ? await world.trustBundles.read(pod.metadata?.uid ?? "") : [],
    pod,
    source,
    references,
    token: ({ path }) => answers.get(path) ?? { problem: "not asked for" },
    allocatable: world.allocatable(),
  });
  return result.ok ? result.files : result.message;
}

async function fileOnDisk(world: World, directory: string, path: string): Promise<string | undefined> {
  const { files } = world;
  try {
    return text(await files.read(`${directory}/${await files.readLink(`${directory}/..data`)}/${path}`));
  } catch (error) {
    if (error instanceof AppError) return undefined; // a new pod
    throw error;
  }
}

/** Whether a container of the pod has been created, possibly before the node restarted. */
export function hasRun({ status }: Pod): boolean {
  const statuses = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
  return statuses.some(({ containerID = "" }) => containerID !== "");
}
