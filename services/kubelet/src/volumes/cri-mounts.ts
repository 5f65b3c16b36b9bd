// Builds a container's CRI mounts: its volumes, the hosts file and the termination message file. A subPath is pinned
// before it is passed to the runtime, so that a container cannot swap it for a symlink.
import { AppError, utf8, text, type Init } from "@keelson/base";
import {
  containerDirectory,
  containerMounts,
  hostsFile,
  hostsFilePath,
  subPathDirectory,
  volumeImageName,
  type MountPlan,
  type Propagation,
} from "@keelson/pods";
import type { FileTree } from "@keelson/ports";
import { criv1 } from "@keelson/wire/external";
import { fileServerTimeoutMs } from "../limits.ts";
import type { ContainerMounts, ContainerMountsRequest } from "./contract.ts";
import { makeDirectories } from "./directories.ts";
import type { Mounts } from "./mounts.ts";
import { type LabelledPlace, needsRelabel } from "./selinux.ts";

type World = { readonly files: FileTree; readonly mounts: Mounts; readonly podPath: string };
/** Where a volume is on this machine. */
export type Place = LabelledPlace & {
  readonly isBlock?: boolean | undefined;
  /** It is read-only, whatever a container asks for. */
  readonly isReadOnly?: boolean;
  /** A file server holds it, so this process must not open it or look at it. */
  readonly isRemote?: boolean;
  /** The export of an `nfs` volume, as `server:/path`. */
  readonly nfsExport?: string;
  /** It is the path of a `local` or `hostPath` PersistentVolume. */
  readonly isPersistentPath?: boolean;
};
type Part = { readonly container: string; readonly place: Place; readonly plan: MountPlan };

const propagations: Readonly<Record<Propagation, number>> = {
  private: criv1.MountPropagation.PROPAGATION_PRIVATE,
  "host-to-container": criv1.MountPropagation.PROPAGATION_HOST_TO_CONTAINER,
  bidirectional: criv1.MountPropagation.PROPAGATION_BIDIRECTIONAL,
};

/** Throws AppError if a file cannot be written. */
export async function mountsAndDevices(
  world: World & { readonly places: ReadonlyMap<string, Place>; readonly clusterDomain: string },
  request: ContainerMountsRequest,
): Promise<ContainerMounts> {
  const { pod, container, variables, features } = request;
  const refuse = (message: string): ContainerMounts => ({ ok: false, message });
  const recursiveReadOnly = features?.recursiveReadOnlyMounts === true;
  const plans = containerMounts({ pod, container, variables, recursiveReadOnly });
  if (!plans.ok) return plans;
  const mounts = [];
  for (const plan of plans.mounts) {
    const place = world.places.get(plan.volume);
    if (place?.isBlock === true)
      return refuse(`volume ${plan.volume} has volumeMode Block, but is specified in volumeMounts`);
    const made =
      place === undefined
        ? imageMountOf(request, plan)
        : await mountOf(world, { container: container.name, place, plan });
    if (typeof made === "string") return refuse(made);
    const volume = pod.spec?.volumes?.find(({ name }) => name === plan.volume);
    const isRelabelled = place !== undefined && (await needsRelabel(volume, place, world.mounts));
    mounts.push(isRelabelled ? { ...made, selinuxRelabel: true } : made);
  }
  const devices = [];
  for (const { name, devicePath } of container.volumeDevices ?? []) {
    const place = world.places.get(name);
    if (place?.isBlock !== true)
      return refuse(`volume ${name} has volumeMode Filesystem, but is specified in volumeDevices`);
    const claim = pod.spec?.volumes?.find((volume) => volume.name === name)?.persistentVolumeClaim;
    devices.push({
      containerPath: devicePath,
      hostPath: place.path,
      permissions: claim?.readOnly === true ? "r" : "mrw",
    });
  }
  return { ok: true, mounts: [...mounts, ...(await systemMounts(world, request, world.clusterDomain))], devices };
}

/** The mount, or why there can be none. */
async function mountOf(world: World, part: Part): Promise<Init<criv1.Mount> | string> {
  const { plan, place } = part;
  // The runtime would wait for the server without limit, and keep the container's name taken meanwhile.
  if (place.nfsExport !== undefined && !(await world.mounts.answers(place.path)))
    return `the NFS server of volume "${plan.volume}" does not answer: ${place.nfsExport}`;
  const hostPath = plan.subPath === "" ? place.path : await subPath(world, part);
  if (hostPath === undefined)
    return `failed to prepare subPath for volumeMount "${plan.volume}" of container "${part.container}"`;
  return {
    containerPath: plan.containerPath,
    hostPath,
    readonly: plan.readOnly || place.isReadOnly === true,
    recursiveReadOnly: plan.recursive,
    propagation: propagations[plan.propagation],
  };
}

/** The mount of a volume that has no directory, or why there can be none. */
function imageMountOf(
  { pod, container, features, images }: ContainerMountsRequest,
  plan: MountPlan,
): Init<criv1.Mount> | string {
  const image = images?.get(volumeImageName(plan.volume));
  if (image === undefined) return `cannot find volume "${plan.volume}" to mount into container "${container.name}"`;
  if (features?.imageVolumes !== true)
    return `volume "${plan.volume}" is of type image, which needs containerd 2.1 or CRI-O 1.31`;
  // CRI-O looks its signature policy up by this name, and rejects the mount without it.
  const userSpecifiedImage = pod.spec?.volumes?.find(({ name }) => name === plan.volume)?.image?.reference ?? "";
  return {
    containerPath: plan.containerPath,
    readonly: true,
    image: { image, userSpecifiedImage },
    imageSubPath: plan.subPath,
  };
}

/** Undefined if the path escapes the volume. No detail is given, since it would leak information about the host. */
async function subPath(
  { files, mounts, podPath }: World,
  { container, place, plan }: Part,
): Promise<string | undefined> {
  const parts = subPathDirectory(podPath, plan.volume, container);
  const target = `${parts}/${plan.index}`;
  const timeoutMs = place.isRemote === true ? fileServerTimeoutMs : undefined;
  let pinned;
  try {
    pinned = await files.pin(place.path, plan.subPath, { makeMode: "inherit", timeoutMs });
  } catch (error) {
    if (error instanceof AppError) return undefined;
    throw error;
  }
  try {
    await makeDirectories(files, parts);
    // Clean up after an earlier run of the container, or a kubelet that was killed here.
    await mounts.clear(target);
    await files.remove(target);
    if (pinned.facts.kind === "directory") await files.makeDirectory(target, 0o750);
    else await files.write(target, new Uint8Array(0), 0o640);
    await mounts.bind(pinned.path, target);
    return target;
  } finally {
    await pinned.release();
  }
}

/** What every container gets beside its volumes. */
async function systemMounts(
  { files, podPath }: World,
  { pod, container, attempt, podIps }: ContainerMountsRequest,
  clusterDomain: string,
): Promise<readonly Init<criv1.Mount>[]> {
  const mounts: Init<criv1.Mount>[] = [];
  const isOnHost = pod.spec?.hostNetwork === true;
  const isTaken = (path: string): boolean => (container.volumeMounts ?? []).some(({ mountPath }) => mountPath === path);
  if ((podIps.length > 0 || isOnHost) && !isTaken("/etc/hosts")) {
    const nodeHosts = isOnHost ? text(await files.read("/etc/hosts")) : "";
    const hostPath = hostsFilePath(podPath);
    await files.write(hostPath, utf8(hostsFile({ pod, ips: podIps, clusterDomain, nodeHosts })), 0o644);
    mounts.push({ containerPath: "/etc/hosts", hostPath, selinuxRelabel: true });
  }
  const messagePath = container.terminationMessagePath ?? "";
  if (messagePath !== "") {
    const directory = containerDirectory(podPath, container.name);
    await makeDirectories(files, directory);
    const hostPath = `${directory}/${attempt}`;
    await files.write(hostPath, new Uint8Array(0), 0o666);
    mounts.push({ containerPath: messagePath, hostPath, selinuxRelabel: true });
  }
  return mounts;
}
