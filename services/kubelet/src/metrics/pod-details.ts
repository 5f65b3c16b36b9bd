// What `/metrics/cadvisor` and `/stats/summary` need beyond CRI's statistics: it reads the cgroups and network interfaces of a node's pods.
import type { Pod } from "@keelson/api";
import { AppError, text } from "@keelson/base";
import {
  cgroupDirectory,
  type CgroupDriver,
  cgroupParent,
  cgroupStatsFiles,
  type ContainerDetails,
  type NodeStalls,
  parseCgroupStats,
  parseNetDev,
  parsePsi,
  type PodDetails,
  type RuntimePod,
  stallResources,
  type Stalls,
} from "@keelson/pods";
import type { FileTree } from "@keelson/ports";

export type PodDetailsWorld = {
  /** Undefined on a simulated node, which has no kernel to ask. */
  readonly files: Pick<FileTree, "list" | "read"> | undefined;
  readonly cgroups: { readonly driver: CgroupDriver; readonly root: string };
  readonly runtimePod: (uid: string) => RuntimePod;
};

const mountPoint = "/sys/fs/cgroup";

/** By pod UID. */
export async function readPodDetails(
  world: PodDetailsWorld,
  pods: readonly Pod[],
): Promise<ReadonlyMap<string, PodDetails>> {
  const version = (await read(world, `${mountPoint}/cgroup.controllers`)) === "" ? 1 : 2;
  const partitions = [...(await read(world, "/proc/partitions")).matchAll(/^ *(\d+) +(\d+) +\d+ (\S+)$/gm)];
  const devices = new Map(partitions.map(([, major, minor, name]) => [`${major}:${minor}`, `/dev/${name}`]));
  const details = new Map<string, PodDetails>();
  for (const pod of pods) details.set(pod.metadata?.uid ?? "", await readPod({ ...world, version, devices }, pod));
  return details;
}

/** Undefined unless the kernel measures pressure and has cgroup v2. */
export async function readStalls(world: PodDetailsWorld, pods: readonly Pod[]): Promise<NodeStalls | undefined> {
  if ((await read(world, `${mountPoint}/cgroup.controllers`)) === "") return undefined;
  const stallsAt = async (pathOf: (resource: string) => string): Promise<Stalls> => {
    const entries = stallResources.map(async (name) => [name, parsePsi(await read(world, pathOf(name)))] as const);
    return Object.fromEntries(await Promise.all(entries));
  };
  const node = await stallsAt((name) => `/proc/pressure/${name}`);
  if (node.cpu === undefined) return undefined;
  const stalls = { node, pods: new Map<string, Stalls>(), containers: new Map<string, Stalls>() };
  for (const pod of pods) {
    const uid = pod.metadata?.uid ?? "";
    const path = `${mountPoint}${cgroupDirectory(cgroupParent(pod, world.cgroups), world.cgroups.driver)}`;
    stalls.pods.set(uid, await stallsAt((name) => `${path}/${name}.pressure`));
    const children = (await world.files?.list(path).catch(orNothing)) ?? [];
    for (const { id } of world.runtimePod(uid).containers) {
      const child = cgroupOfContainer(children, id);
      if (child !== undefined) stalls.containers.set(id, await stallsAt((name) => `${path}/${child}/${name}.pressure`));
    }
  }
  return stalls;
}

/** Runtimes decorate the ID in different ways. CRI-O also has a cgroup for the container's monitor. */
function cgroupOfContainer(names: readonly string[], id: string): string | undefined {
  return names.find((name) => name.includes(id) && !name.includes("conmon"));
}

type Host = PodDetailsWorld & { readonly version: 1 | 2; readonly devices: ReadonlyMap<string, string> };

async function readPod(host: Host, pod: Pod): Promise<PodDetails> {
  const id = cgroupDirectory(cgroupParent(pod, host.cgroups), host.cgroups.driver);
  const tree = (controller: string): string => (host.version === 2 ? mountPoint : `${mountPoint}/${controller}`);
  const children = (await host.files?.list(`${tree("memory")}${id}`).catch(orNothing)) ?? [];
  const containers = new Map<string, ContainerDetails>();
  let pid = "";
  for (const container of host.runtimePod(pod.metadata?.uid ?? "").containers) {
    if (container.phase !== "running") continue;
    const child = cgroupOfContainer(children, container.id);
    const path = `${id}/${child ?? container.id}`;
    containers.set(container.id, { id: path, image: container.image, cgroup: undefined });
    if (child === undefined) continue;
    const files = cgroupStatsFiles[host.version].map(
      async (name) => [name, await read(host, `${tree(name.split(".")[0] ?? "")}${path}/${name}`)] as const,
    );
    const stats = parseCgroupStats(host.version, new Map(await Promise.all(files)));
    const disks = stats.disks.map((disk) => ({ ...disk, device: host.devices.get(disk.device) ?? disk.device }));
    containers.set(container.id, { id: path, image: container.image, cgroup: { ...stats, disks } });
    pid ||= /^[1-9]\d*/.exec(await read(host, `${tree("memory")}${path}/cgroup.procs`))?.[0] ?? "";
  }
  const hasNetwork = pid !== "" && pod.spec?.hostNetwork !== true;
  return { id, containers, interfaces: hasNetwork ? parseNetDev(await read(host, `/proc/${pid}/net/dev`)) : [] };
}

/** Empty if the file is missing: a container can end at any time. */
async function read({ files }: PodDetailsWorld, path: string): Promise<string> {
  const bytes = await files?.read(path).catch(orNothing);
  return bytes === undefined ? "" : text(bytes);
}

function orNothing(error: unknown): undefined {
  if (!(error instanceof AppError)) throw error;
  return undefined;
}
