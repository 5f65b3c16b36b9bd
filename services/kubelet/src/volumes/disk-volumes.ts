// Manages pod volumes on disk. Every step first inspects what exists, so the same call sets up a new pod, resumes after
// a killed kubelet, and updates files. The disk is the only source of truth.
import type {
  FileKeySelector,
  Pod,
  PodCertificateProjection,
  ServiceAccountTokenProjection,
  Volume,
} from "@keelson/api";
import { AppError, text, type Prng } from "@keelson/base";
import {
  containerMounts,
  mountProblem,
  podDirectory,
  podsDirectory,
  usedVolumes,
  volumeDirectory,
  volumeFiles,
  volumeSetup,
  wantedAllocation,
  type Allocatable,
  type FilesSource,
  type PodCredential,
  type VolumeFiles,
  type VolumeSetup,
} from "@keelson/pods";
import type { Clock, FileTree, Logger, Programs, Scope, Timer } from "@keelson/ports";
import type { ApiClient } from "@keelson/control";
import { volumeRetryMs, volumeWaitMs } from "../limits.ts";
import { Semaphore } from "../pods/semaphore.ts";
import { replaceFiles } from "./atomic-files.ts";
import { setupOfClaim } from "./claims.ts";
import type { ContainerMounts, ContainerMountsRequest, PodVolumes, VolumeProblem } from "./contract.ts";
import { imageMountOf, mountOf, systemMounts } from "./cri-mounts.ts";
import { makeDirectories } from "./directories.ts";
import { readEnvFile } from "./env-files.ts";
import { checkHostPath } from "./host-path.ts";
import { Mounts } from "./mounts.ts";
import type { UsedObjects } from "./objects.ts";
import { applyFsGroup } from "./ownership.ts";
import { PodCertificates, type PodCertificatesWorld } from "./pod-certificates.ts";
import { sourceObjects } from "./source-objects.ts";
import { PodTokens, type TokenAnswer } from "./pod-tokens.ts";
import { TrustBundles } from "./trust-bundles.ts";

export type DiskVolumesWorld = PodCertificatesWorld & {
  readonly files: FileTree;
  readonly programs: Programs;
  readonly client: ApiClient;
  readonly objects: UsedObjects;
  readonly clock: Clock;
  readonly prng: Prng;
  readonly logger: Logger;
  readonly scope: Scope;
  /** `--root-dir`. */
  readonly root: string;
  readonly clusterDomain: string;
  readonly allocatable: () => Allocatable;
  /** Called when whatever blocked a pod's volumes is resolved. */
  readonly onUnblocked: (uid: string) => void;
  /** A running pod's volume cannot be brought up to date. */
  readonly onProblem: (pod: Pod, problem: VolumeProblem) => void;
};

type Own = VolumeSetup & { readonly kind: "own" };

type Known = {
  pod: Pod;
  readonly tokens: PodTokens;
  readonly certificates: PodCertificates;
  /** Where each volume is on this machine. */
  readonly places: Map<string, string>;
  /** Serializes the operations on one pod. */
  readonly turns: Semaphore;
  /** Its containers may start, or have. */
  ready: boolean;
  refresh: Timer | undefined;
};

export class DiskVolumes implements PodVolumes {
  readonly #world: DiskVolumesWorld;
  readonly #mounts: Mounts;
  readonly #trustBundles: TrustBundles;
  readonly #pods = new Map<string, Known>();

  constructor(world: DiskVolumesWorld) {
    this.#world = world;
    this.#mounts = new Mounts(world);
    this.#trustBundles = new TrustBundles(world, (uid) => this.#update(uid));
    world.objects.onChange((uid) => this.#update(uid));
  }

  prepare(pod: Pod): Promise<VolumeProblem | undefined> {
    const known = this.#know(pod);
    return known.turns.withPermit(async () => {
      // Volumes are kept up to date once ready, but an ephemeral container may use one that no other container does.
      const isPlaced = ({ name, image }: Volume): boolean => image !== undefined || known.places.has(name);
      if (known.ready && usedVolumes(pod).every(isPlaced)) return undefined;
      const problem = await this.#setUpAll(known);
      known.ready ||= problem === undefined;
      return problem;
    });
  }

  adopt(pod: Pod): void {
    if (this.#pods.has(uidOf(pod))) return;
    const known = this.#know(pod);
    this.#world.scope.run("adopt volumes", async () => {
      const problem = await this.prepare(pod);
      known.ready = true;
      if (problem !== undefined) this.#world.onProblem(pod, problem);
    });
  }

  #know(pod: Pod): Known {
    const known = this.#pods.get(uidOf(pod)) ?? {
      pod,
      tokens: new PodTokens(this.#world),
      certificates: new PodCertificates(this.#world, (message) => this.#world.onProblem(pod, { message })),
      places: new Map<string, string>(),
      turns: new Semaphore(1),
      ready: false,
      refresh: undefined,
    };
    this.#pods.set(uidOf(pod), known);
    known.pod = pod;
    return known;
  }

  async #setUpAll(known: Known): Promise<VolumeProblem | undefined> {
    const { pod } = known;
    let problem: VolumeProblem | undefined;
    const podPath = await this.#pathOf(uidOf(pod));
    await makeDirectories(this.#world.files, `${podPath}/volumes`);
    for (const volume of usedVolumes(pod)) {
      const found = await this.#setUp(known, volume, podPath);
      if (found !== undefined) problem ??= mountProblem(volume.name, found);
    }
    this.#planRefresh(known, problem);
    return problem;
  }

  async mounts(request: ContainerMountsRequest): Promise<ContainerMounts> {
    try {
      return await this.#mountsOf(request);
    } catch (error) {
      if (error instanceof AppError) return { ok: false, message: error.message };
      throw error;
    }
  }

  async #mountsOf(request: ContainerMountsRequest): Promise<ContainerMounts> {
    const { pod, container, variables } = request;
    const known = this.#pods.get(uidOf(pod));
    const plans = containerMounts({
      pod,
      container,
      variables,
      recursiveReadOnly: request.features?.recursiveReadOnlyMounts === true,
    });
    if (!plans.ok) return plans;
    const podPath = await this.#pathOf(uidOf(pod));
    const world = { files: this.#world.files, mounts: this.#mounts, podPath };
    const mounts = [];
    for (const plan of plans.mounts) {
      const place = known?.places.get(plan.volume);
      const made =
        place === undefined
          ? imageMountOf(request, plan)
          : await mountOf(world, { container: container.name, place, plan });
      if (typeof made === "string") return { ok: false, message: made };
      mounts.push(made);
    }
    return { ok: true, mounts: [...mounts, ...(await systemMounts(world, request, this.#world.clusterDomain))] };
  }

  async envFile(pod: Pod, { volumeName, path }: FileKeySelector): Promise<string | undefined> {
    const place = this.#pods.get(uidOf(pod))?.places.get(volumeName);
    return place === undefined ? undefined : await readEnvFile(this.#world.files, place, path);
  }

  changed(pod: Pod): void {
    const known = this.#pods.get(uidOf(pod));
    if (known === undefined || known.pod === pod) return;
    const before = known.pod;
    known.pod = pod;
    const exposed = (one: Pod): string =>
      JSON.stringify([one.metadata?.labels, one.metadata?.annotations, ...wantedAllocation(one).values()]);
    if (exposed(before) !== exposed(pod)) this.#update(uidOf(pod));
  }

  async retire(uid: string): Promise<void> {
    await this.#forget(uid, async () => {
      const podPath = await this.#pathOf(uid);
      for (const part of ["volume-subpaths", "volumes"]) await this.#clear(`${podPath}/${part}`);
    });
  }

  async release(uid: string): Promise<void> {
    await this.#forget(uid, async () => this.#clear(await this.#pathOf(uid)));
  }

  async removeUnknown(isKnown: (uid: string) => boolean): Promise<void> {
    const { files, logger, root } = this.#world;
    if ((await files.look(podsDirectory(root))) === undefined) return;
    for (const uid of await files.list(podsDirectory(root))) {
      if (isKnown(uid) || this.#pods.has(uid)) continue;
      try {
        await this.release(uid);
      } catch (error) {
        if (!(error instanceof AppError)) throw error;
        logger.log("warn", "failed to clean up an orphaned pod's directory; will retry", {
          uid,
          reason: error.message,
        });
      }
    }
  }

  /** The pod's directory with symlinks resolved, as it appears in the mount table. */
  async #pathOf(uid: string): Promise<string> {
    const { files, root } = this.#world;
    await makeDirectories(files, root);
    return podDirectory(await files.resolve(root), uid);
  }

  /** Unmounts first, so that only the pod's own files are deleted. */
  async #clear(directory: string): Promise<void> {
    if ((await this.#world.files.look(directory)) === undefined) return;
    await this.#mounts.clear(directory);
    await this.#world.files.remove(directory);
  }

  async #forget(uid: string, remove: () => Promise<void>): Promise<void> {
    const known = this.#pods.get(uid);
    if (known === undefined) return await remove();
    this.#pods.delete(uid);
    known.refresh?.cancel();
    this.#world.objects.release(uid);
    await known.turns.withPermit(async () => {
      this.#trustBundles.release(uid);
      await remove();
    });
  }

  /** Returns an error message, or undefined on success. */
  async #setUp(known: Known, volume: Volume, podPath: string): Promise<string | undefined> {
    const { pod } = known;
    const setup = volumeSetup(pod, volume, this.#world.allocatable());
    try {
      switch (setup.kind) {
        case "refused":
          return setup.message;
        case "image":
          return undefined;
        case "own": {
          const directory = volumeDirectory(podPath, setup.directory, volume.name);
          known.places.set(volume.name, directory);
          return await this.#setUpOwn(known, setup, directory);
        }
        case "path":
          return await this.#usePath(known, volume, setup);
        case "claim": {
          const isInUse = known.places.has(volume.name) || hasRun(pod);
          const place = await setupOfClaim(this.#world, pod, { ...setup, isInUse });
          return typeof place === "string" ? place : await this.#usePath(known, volume, place);
        }
      }
    } catch (error) {
      if (error instanceof AppError) return error.message;
      throw error;
    }
  }

  async #usePath(
    { pod, places }: Known,
    volume: Volume,
    setup: VolumeSetup & { readonly kind: "path" },
  ): Promise<string | undefined> {
    const { files } = this.#world;
    const problem = await checkHostPath(files, setup);
    if (problem !== undefined) return problem;
    const { fsGroup: gid, fsGroupChangePolicy: policy = "Always" } = pod.spec?.securityContext ?? {};
    // Apply fsGroup only once, not while containers are using the volume.
    const isReadOnly = volume.persistentVolumeClaim?.readOnly === true;
    if (setup.owned && gid !== undefined && !isReadOnly && !places.has(volume.name))
      await applyFsGroup(files, setup.path, { gid, policy });
    places.set(volume.name, setup.path);
    return undefined;
  }

  async #setUpOwn(known: Known, setup: Own, directory: string): Promise<string | undefined> {
    const gid = known.pod.spec?.securityContext?.fsGroup;
    const [wanted] = await Promise.all([
      setup.files === undefined ? undefined : this.#filesOf(known, setup.files, directory),
      this.#makeOwn(known.pod, setup, directory),
    ]);
    if (typeof wanted === "string") return wanted;
    if (wanted !== undefined) await replaceFiles(this.#world, directory, wanted, gid);
    return undefined;
  }

  /** Once a container has run, the mode of an existing emptyDir is its own business. */
  async #makeOwn(pod: Pod, setup: Own, directory: string): Promise<void> {
    const { files } = this.#world;
    const gid = pod.spec?.securityContext?.fsGroup;
    let isNew = (await files.look(directory)) === undefined;
    await makeDirectories(files, directory);
    if (setup.memory && !(await this.#mounts.table()).some(({ target }) => target === directory)) {
      await this.#mounts.tmpfs(directory, setup.sizeBytes);
      isNew = true;
    }
    if (!isNew && setup.files === undefined && hasRun(pod)) return;
    const mode = 0o777 | (setup.memory ? 0o1000 : 0) | (gid === undefined ? 0 : 0o2000);
    if (isNew || (await files.look(directory))?.mode !== mode) await files.change(directory, { gid, mode });
  }

  /** The files as they are to be now, or what is missing. */
  async #filesOf(known: Known, source: FilesSource, directory: string): Promise<VolumeFiles | string> {
    const { pod, tokens } = known;
    const answers = new Map<string, TokenAnswer>();
    const ask = async (request: ServiceAccountTokenProjection): Promise<void> => {
      answers.set(request.path, await tokens.get(pod, request, () => this.#fileOnDisk(directory, request.path)));
    };
    const [references] = await Promise.all([
      sourceObjects(this.#world.objects, pod, source),
      ...source.sources.map(({ serviceAccountToken }) =>
        serviceAccountToken === undefined ? undefined : ask(serviceAccountToken),
      ),
    ]);
    const credentials = new Map<PodCertificateProjection, PodCredential>();
    const volume = { directory, read: (path: string) => this.#fileOnDisk(directory, path) };
    for (const { podCertificate } of source.sources)
      if (podCertificate !== undefined)
        credentials.set(podCertificate, await known.certificates.get(pod, podCertificate, volume));
    const hasBundles = source.sources.some(({ clusterTrustBundle }) => clusterTrustBundle !== undefined);
    const result = volumeFiles({
      credentials,
      trustBundles: hasBundles ? await this.#trustBundles.read(uidOf(pod)) : [],
      pod,
      source,
      references,
      token: ({ path }) => answers.get(path) ?? { problem: "not asked for" },
      allocatable: this.#world.allocatable(),
    });
    return result.ok ? result.files : result.message;
  }

  async #fileOnDisk(directory: string, path: string): Promise<string | undefined> {
    const { files } = this.#world;
    try {
      return text(await files.read(`${directory}/${await files.readLink(`${directory}/..data`)}/${path}`));
    } catch (error) {
      if (error instanceof AppError) return undefined; // a new pod
      throw error;
    }
  }

  /** Updates a pod's volumes after an object, label or token changed, or as a retry. */
  #update(uid: string): void {
    const known = this.#pods.get(uid);
    if (known === undefined) return;
    this.#world.scope.run("update volumes", () =>
      known.turns.withPermit(async () => {
        if (this.#pods.get(uid) !== known) return;
        const problem = await this.#setUpAll(known);
        if (known.ready) {
          if (problem !== undefined) this.#world.onProblem(known.pod, problem);
        } else if (problem === undefined) {
          known.ready = true;
          this.#world.onUnblocked(uid);
        }
      }),
    );
  }

  #planRefresh(known: Known, problem: VolumeProblem | undefined): void {
    known.refresh?.cancel();
    const { clock } = this.#world;
    const refreshes = [known.tokens.refreshMs, known.certificates.refreshMs].filter((ms) => ms !== undefined);
    const refreshMs = refreshes.length === 0 ? undefined : Math.min(...refreshes);
    const dueMs = problem === undefined ? refreshMs : clock.wallMs() + (known.ready ? volumeRetryMs : volumeWaitMs);
    if (dueMs === undefined || this.#pods.get(uidOf(known.pod)) !== known) return;
    known.refresh = clock.after(Math.max(1, dueMs - clock.wallMs()), () => this.#update(uidOf(known.pod)));
  }
}

function uidOf(pod: Pod): string {
  return pod.metadata?.uid ?? "";
}

/** Whether a container of the pod has been created, possibly before the node restarted. */
function hasRun({ status }: Pod): boolean {
  const statuses = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
  return statuses.some(({ containerID = "" }) => containerID !== "");
}
