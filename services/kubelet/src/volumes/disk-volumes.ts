// Manages pod volumes on disk. Every step first inspects what exists, so the same call sets up a new pod, resumes after
// a killed kubelet, and updates files. The disk is the only source of truth.
import type { FileKeySelector, Pod, Volume } from "@keelson/api";
import { AppError, type Prng } from "@keelson/base";
import {
  isOnFileServer,
  mountProblem,
  podDirectory,
  podsDirectory,
  usedVolumes,
  userNamespacePath,
  volumeDirectory,
  volumeSetup,
  wantedAllocation,
  type Allocatable,
  type CsiSource,
  type NfsSource,
  type VolumeSetup,
} from "@keelson/pods";
import type { Clock, FileTree, Logger, Programs, Scope, Timer } from "@keelson/ports";
import type { ApiClient } from "@keelson/control";
import type { CsiVolumes } from "../csi/csi-volumes.ts";
import { renewalLookMs, volumeRetryMs, volumeWaitMs } from "../limits.ts";
import { Semaphore } from "../pods/semaphore.ts";
import { setupOfClaim } from "./claims.ts";
import type { ContainerMounts, ContainerMountsRequest, PodVolumes, VolumeProblem } from "./contract.ts";
import { mountsAndDevices, type Place } from "./cri-mounts.ts";
import { makeDirectories } from "./directories.ts";
import { type DirectoryRecordWorld, recordDirectory } from "./directory-record.ts";
import { readEnvFile } from "./env-files.ts";
import { checkHostPath } from "./host-path.ts";
import { mountLocalVolume } from "./local-mount.ts";
import { Mounts } from "./mounts.ts";
import { NfsMounts } from "./nfs-mounts.ts";
import type { UsedObjects } from "./objects.ts";
import { hasRun, setUpOwn } from "./own-volumes.ts";
import { PodCertificates, type PodCertificatesWorld } from "./pod-certificates.ts";
import { PodTokens } from "./pod-tokens.ts";
import { TrustBundles } from "./trust-bundles.ts";

export type DiskVolumesWorld = PodCertificatesWorld & {
  readonly disk: DirectoryRecordWorld["disk"];
  readonly files: FileTree;
  readonly programs: Programs;
  readonly client: ApiClient;
  readonly objects: UsedObjects;
  readonly csi: CsiVolumes;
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
  /** It is told of problems that no call of `prepare` returns, as when a running pod's volume cannot be updated. */
  readonly onProblem: (pod: Pod, problem: VolumeProblem) => void;
};

type Known = {
  pod: Pod;
  readonly tokens: PodTokens;
  readonly certificates: PodCertificates;
  readonly places: Map<string, Place>;
  /** Serializes the operations on one pod. */
  readonly turns: Semaphore;
  /** Its containers may start, or have. */
  ready: boolean;
  /** An earlier kubelet started it, and not all of its volumes have been set up again. */
  isAdopting: boolean;
  refresh: Timer | undefined;
};

/** These are the problems of a volume whose own loop is at work, and reports its failures. */
const pending = { csi: "its CSI driver has not published it yet", nfs: "its NFS export is not mounted yet" };

export class DiskVolumes implements PodVolumes {
  readonly #world: DiskVolumesWorld;
  readonly #mounts: Mounts;
  readonly #nfs: NfsMounts;
  readonly #trustBundles: TrustBundles;
  readonly #pods = new Map<string, Known>();

  constructor(world: DiskVolumesWorld) {
    this.#world = world;
    this.#mounts = new Mounts(world);
    this.#nfs = new NfsMounts({ ...world, mounts: this.#mounts, onMounted: (uid) => this.#update(uid) });
    this.#trustBundles = new TrustBundles(world, (uid) => this.#update(uid));
    world.objects.onChange((uid) => this.#update(uid));
    world.csi.onPublished((uid) => this.#update(uid));
  }

  prepare(pod: Pod): Promise<VolumeProblem | undefined> {
    const known = this.#know(pod);
    return known.turns.withPermit(async () => {
      // Volumes are kept up to date once ready, but an ephemeral container may use one that no other container does.
      const isPlaced = ({ name, image }: Volume): boolean => image !== undefined || known.places.has(name);
      if (known.ready && usedVolumes(pod).every(isPlaced) && (await this.#areInPlace(known))) return undefined;
      const problem = await this.#setUpAll(known);
      known.ready ||= problem === undefined;
      return problem;
    });
  }

  /** A runtime creates a host path that is missing, so a container would restart on an empty directory. */
  async #areInPlace({ pod, places }: Known): Promise<boolean> {
    for (const { path, isPersistentPath = false, isRemote = false } of places.values()) {
      if (!isPersistentPath || isRemote) continue;
      // The setup that follows reports why the path cannot be read.
      const found = await this.#world.files.look(path, { follow: true }).catch(() => undefined);
      if (found === undefined) return false;
    }
    return await this.#nfs.areMounted(uidOf(pod));
  }

  usesFileServer(uid: string): boolean {
    return (
      this.#pods
        .get(uid)
        ?.places.values()
        .some(({ isRemote }) => isRemote === true) ?? false
    );
  }

  async makePodDirectory(uid: string): Promise<void> {
    await makeDirectories(this.#world.files, podDirectory(this.#world.root, uid));
  }

  adopt(pod: Pod): void {
    if (this.#pods.has(uidOf(pod))) return;
    const known = this.#know(pod);
    known.isAdopting = true;
    this.#world.scope.run("adopt volumes", async () => {
      const problem = await this.prepare(pod);
      known.ready = true;
      this.#report(pod, problem);
    });
  }

  #know(pod: Pod): Known {
    const known = this.#pods.get(uidOf(pod)) ?? {
      pod,
      tokens: new PodTokens(this.#world),
      certificates: new PodCertificates(this.#world, (message) => this.#world.onProblem(pod, { message })),
      places: new Map<string, Place>(),
      turns: new Semaphore(1),
      ready: false,
      isAdopting: false,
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
      if (found !== undefined && (problem === undefined || problem.isPending === true))
        problem = {
          ...mountProblem(volume.name, found),
          ...(Object.values(pending).includes(found) ? { isPending: true } : {}),
        };
    }
    if (problem === undefined) known.isAdopting = false;
    this.#planRefresh(known, problem);
    return problem;
  }

  async mounts(request: ContainerMountsRequest): Promise<ContainerMounts> {
    const uid = uidOf(request.pod);
    const places = this.#pods.get(uid)?.places ?? new Map<string, Place>();
    try {
      const podPath = await this.#pathOf(uid);
      return await mountsAndDevices({ ...this.#world, mounts: this.#mounts, podPath, places }, request);
    } catch (error) {
      if (error instanceof AppError) return { ok: false, message: error.message };
      throw error;
    }
  }

  async envFile(pod: Pod, { volumeName, path }: FileKeySelector): Promise<string | undefined> {
    const place = this.#pods.get(uidOf(pod))?.places.get(volumeName);
    return place === undefined ? undefined : await readEnvFile(this.#world.files, place.path, path);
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
      await this.#clear(`${podPath}/volumes`);
      await this.#world.files.remove(userNamespacePath(podPath));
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
    const tearDown = async (): Promise<void> => {
      this.#nfs.forget(uid);
      // A subPath keeps its volume busy, and only the driver may unmount a CSI volume.
      await this.#clear(`${await this.#pathOf(uid)}/volume-subpaths`);
      await this.#world.csi.release(uid);
      await remove();
    };
    const known = this.#pods.get(uid);
    if (known === undefined) return await tearDown();
    this.#pods.delete(uid);
    known.refresh?.cancel();
    this.#world.objects.release(uid);
    await known.turns.withPermit(async () => {
      this.#trustBundles.release(uid);
      await tearDown();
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
          known.places.set(volume.name, { path: directory });
          const world = { ...this.#world, mounts: this.#mounts, trustBundles: this.#trustBundles };
          return await setUpOwn(world, known, setup, directory);
        }
        case "path":
          return await this.#usePath(known, volume, setup);
        case "csi":
          return await this.#useCsi(known, volume, setup.source);
        case "nfs":
          return await this.#useNfs(known, volume, setup.source);
        case "inline-csi":
          return await this.#useCsi(known, volume, this.#world.csi.sourceOf(pod, volume, setup.source));
        case "claim": {
          const isInUse = known.places.has(volume.name) || hasRun(pod);
          const readOnly = isReadOnlyClaim(pod, volume);
          const bound = await setupOfClaim(this.#world, pod, { ...setup, isInUse, readOnly });
          if (typeof bound === "string") return bound;
          if (bound.kind === "csi") return await this.#useCsi(known, volume, bound.source);
          if (bound.kind === "nfs") return await this.#useNfs(known, volume, bound.source);
          return await this.#usePath(known, volume, bound);
        }
      }
    } catch (error) {
      if (error instanceof AppError) return error.message;
      throw error;
    }
  }

  async #useCsi(known: Known, volume: Volume, source: CsiSource): Promise<string | undefined> {
    const path = await this.#world.csi.want(known.pod, volume.name, source);
    if (path === undefined) return pending.csi;
    const isRemote = await this.#isRemote(known, volume, path);
    known.places.set(volume.name, { path, isBlock: source.isBlock, isRemote });
    return undefined;
  }

  async #useNfs({ pod, places }: Known, volume: Volume, source: NfsSource): Promise<string | undefined> {
    const target = volumeDirectory(await this.#pathOf(uidOf(pod)), "nfs", source.name);
    if (!(await this.#nfs.want({ pod, volume: volume.name, source, target }))) return pending.nfs;
    const place = { path: target, owned: false, isRemote: true, isReadOnly: source.readOnly, nfsExport: source.remote };
    places.set(volume.name, place);
    return undefined;
  }

  async #usePath(
    known: Known,
    volume: Volume,
    setup: VolumeSetup & { readonly kind: "path" },
  ): Promise<string | undefined> {
    const { pod, places } = known;
    const isRemote = await this.#isRemote(known, volume, setup.path);
    // This process looks at a path with a type. On a file server it does so only once, and only after the server has answered.
    if (isRemote && places.has(volume.name)) return undefined;
    if (isRemote && setup.type !== "" && !(await this.#mounts.answers(setup.path)))
      return `the file server of ${setup.path} does not answer`;
    const problem = await checkHostPath(this.#world.files, setup);
    if (problem !== undefined) return problem;
    if (setup.provisionedVolume !== undefined && setup.type === "DirectoryOrCreate")
      await recordDirectory(this.#world, setup.provisionedVolume, setup.path);
    const { bindFlags = [] } = setup;
    const isReadOnly = bindFlags.includes("ro");
    let path = setup.localVolume === undefined ? setup.path : (places.get(volume.name)?.path ?? setup.path);
    if (setup.localVolume !== undefined && !places.has(volume.name)) {
      const podPath = await this.#pathOf(uidOf(pod));
      const mayChangeOwner = !isReadOnly && !isReadOnlyClaim(pod, volume) && !known.isAdopting;
      const use = { pod, podPath, name: setup.localVolume, path: setup.path, bindFlags, mayChangeOwner };
      path = await mountLocalVolume({ ...this.#world, mounts: this.#mounts }, use);
    }
    places.set(volume.name, { ...setup, path, isReadOnly, isRemote, isPersistentPath: volume.hostPath === undefined });
    return undefined;
  }

  /** Returns whether a file server holds a volume whose file system the kubelet has not chosen. */
  async #isRemote({ places }: Known, volume: Volume, path: string): Promise<boolean> {
    const known = places.get(volume.name)?.isRemote;
    if (known !== undefined) return known;
    // The mount table has the root directory without symlinks.
    const { files, root } = this.#world;
    const real = path.startsWith(`${root}/`) ? `${await files.resolve(root)}${path.slice(root.length)}` : path;
    return isOnFileServer(await this.#mounts.table(), real);
  }

  /** Updates a pod's volumes after an object, label or token changed, or as a retry. */
  #update(uid: string): void {
    const known = this.#pods.get(uid);
    if (known === undefined) return;
    this.#world.scope.run("update volumes", () =>
      known.turns.withPermit(async () => {
        if (this.#pods.get(uid) !== known) return;
        const placed = known.places.size;
        const problem = await this.#setUpAll(known);
        if (known.ready) this.#report(known.pod, problem);
        // An adopted pod counts as ready, but a container may be waiting for a volume.
        if (problem === undefined && (!known.ready || known.places.size > placed)) {
          known.ready = true;
          this.#world.onUnblocked(uid);
        }
      }),
    );
  }

  #report(pod: Pod, problem: VolumeProblem | undefined): void {
    if (problem !== undefined && problem.isPending !== true) this.#world.onProblem(pod, problem);
  }

  #planRefresh(known: Known, problem: VolumeProblem | undefined): void {
    known.refresh?.cancel();
    const { clock } = this.#world;
    const uid = uidOf(known.pod);
    if (this.#pods.get(uid) !== known) return;
    const leftMs = (): number => Math.min(known.tokens.refreshInMs, known.certificates.refreshInMs);
    if (problem !== undefined)
      known.refresh = clock.after(known.ready ? volumeRetryMs : volumeWaitMs, () => this.#update(uid));
    else if (Number.isFinite(leftMs()))
      known.refresh = clock.after(Math.min(renewalLookMs, Math.max(1, leftMs())), () =>
        leftMs() === 0 ? this.#update(uid) : this.#planRefresh(known, undefined),
      );
  }
}

/** Volumes of a pod that name the same claim share a mount, which is read-only only if all of them are. */
function isReadOnlyClaim(pod: Pod, { persistentVolumeClaim: claim }: Volume): boolean {
  const uses = usedVolumes(pod).flatMap(({ persistentVolumeClaim }) => persistentVolumeClaim ?? []);
  return (
    claim !== undefined && uses.every(({ claimName, readOnly }) => claimName !== claim.claimName || readOnly === true)
  );
}

function uidOf(pod: Pod): string {
  return pod.metadata?.uid ?? "";
}
