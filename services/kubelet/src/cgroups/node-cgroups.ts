// The cgroups of a real node, with upstream's hierarchy and values: `kubepods`, which is limited to allocatable, one cgroup
// for each of the Burstable and BestEffort classes, and one for each pod.
import type { Pod } from "@keelson/api";
import { AppError } from "@keelson/base";
import {
  allocatableCgroupSettings,
  cgroupDirectory,
  cgroupName,
  type Cgroups,
  type CgroupSettings,
  type ContainerCgroupOptions,
  isTerminalPhase,
  type Machine,
  type NodeUsage,
  podCgroupPath,
  podCgroupSettings,
  podHugePages,
  podMemoryQos,
  protectedBytes,
  qosCgroupSettings,
  reservedCgroupSettings,
  unlimitedHugePages,
} from "@keelson/pods";
import type { FileTree, Logger, Programs, Scope } from "@keelson/ports";
import { readHostCapacity, readSwapBytes } from "../host/host-facts.ts";
import { nodeCgroupsEveryMs } from "../limits.ts";
import { Semaphore } from "../pods/semaphore.ts";
import { Cgroupfs } from "./cgroupfs.ts";
import type { CgroupManager, PodCgroups } from "./contract.ts";
import type { ResourceConfig } from "./flags.ts";
import { SystemdSlices } from "./systemd-slices.ts";

export type NodeCgroupsWorld = {
  readonly files: FileTree;
  readonly programs: Programs;
  readonly logger: Logger;
  readonly machine: Pick<Machine, "cpus" | "memoryBytes">;
  readonly cgroups: Cgroups;
  readonly resources: ResourceConfig;
  /** All pods of the node. */
  readonly pods: () => readonly Pod[];
};

const branches = [["kubepods"], ["kubepods", "burstable"], ["kubepods", "besteffort"]] as const;

const pageBytesMax = 64 * 1024;

export class NodeCgroups implements PodCgroups {
  readonly #world: NodeCgroupsWorld;
  readonly #cgroupfs: Cgroupfs;
  readonly #manager: CgroupManager;
  /** Serializes the updates of the cgroups that all pods share. */
  readonly #turns = new Semaphore(1);
  /** The settings last written to each shared cgroup, as JSON. */
  readonly #written = new Map<string, string>();
  /** The last failure of each step, so that it is logged once. */
  readonly #failures = new Map<string, string>();
  #isCreated = false;

  constructor(world: NodeCgroupsWorld) {
    this.#world = world;
    this.#cgroupfs = new Cgroupfs(world.files);
    this.#manager =
      world.cgroups.driver === "systemd" ? new SystemdSlices({ ...world, cgroupfs: this.#cgroupfs }) : this.#cgroupfs;
  }

  /** Keeps the shared cgroups up to date as pods end, and retries what has failed. */
  async follow(scope: Scope): Promise<void> {
    while (!scope.stopped) {
      await this.#updateShared();
      await scope.sleep(nodeCgroupsEveryMs);
      // systemd restores its slices, but nothing else would restore a cgroup that another program has removed.
      if (this.#world.cgroups.driver === "systemd") continue;
      this.#isCreated = false;
      this.#written.clear();
    }
  }

  async set(pod: Pod): Promise<void> {
    await this.#updateShared();
    await this.#logged("set a pod's cgroup", async () => {
      const { hugePages } = await readHostCapacity(this.#world);
      const { memoryQos, podPidsMax: pidsMax } = this.#world.resources;
      const settings = {
        ...podCgroupSettings(pod),
        ...(memoryQos && podMemoryQos(pod, memoryQos)),
        pidsMax,
        hugePages: podHugePages(hugePages, pod),
      };
      await this.#manager.update(this.#directory(podCgroupPath(pod)), settings);
    });
  }

  async liftLimits(pod: Pod): Promise<void> {
    await this.#logged("lift a pod's limits", () =>
      this.#manager.update(this.#directory(podCgroupPath(pod)), { cpuLimit: 0, memoryLimitBytes: 0 }),
    );
  }

  workingSetBytes(pod: Pod): Promise<number> {
    return this.#cgroupfs.workingSetBytes(this.#directory(podCgroupPath(pod)));
  }

  async remove(uid: string): Promise<void> {
    await this.#logged("remove a pod's cgroup", async () => {
      for (const branch of branches) await this.#manager.remove(this.#directory([...branch, `pod${uid}`]));
    });
  }

  async removeUnknown(isKnown: (uid: string) => boolean): Promise<void> {
    await this.#logged("list the pods' cgroups", async () => {
      for (const branch of branches)
        for (const name of await this.#cgroupfs.children(this.#directory(branch))) {
          // Slice names have underscores where pod UIDs have dashes.
          const uid = /^pod(.+)$/.exec(name)?.[1] ?? /-pod([^-]+)\.slice$/.exec(name)?.[1]?.replaceAll("_", "-");
          if (uid !== undefined && !isKnown(uid)) await this.remove(uid);
        }
    });
  }

  async containerOptions(): Promise<ContainerCgroupOptions> {
    const { files, resources } = this.#world;
    const version = await this.#cgroupfs.version();
    const swapFile = version === 2 ? "swap.max" : "memsw.limit_in_bytes";
    const limitsSwap = (await this.#cgroupfs.readMemory(this.#directory(["kubepods"]), swapFile)) !== undefined;
    const sharedSwapBytes = resources.limitedSwap ? await readSwapBytes(files) : 0;
    const limitsHugePages = (await this.#cgroupfs.controllers()).includes("hugetlb");
    const capacity = await readHostCapacity(this.#world);
    const allocatableBytes = allocatableCgroupSettings(capacity, resources.reserved).memoryLimitBytes;
    return {
      version,
      singleProcessOomKill: resources.singleProcessOomKill,
      swapBytes: limitsSwap ? sharedSwapBytes : undefined,
      hugePages: limitsHugePages ? capacity.hugePages : [],
      memoryQos: resources.memoryQos && { ...resources.memoryQos, allocatableBytes },
    };
  }

  /** For eviction; undefined unless allocatable is enforced. */
  async podsMemory(): Promise<NodeUsage["podsMemory"]> {
    const { enforcesPods, reserved } = this.#world.resources;
    if (!enforcesPods) return undefined;
    const { memoryLimitBytes: limitBytes } = allocatableCgroupSettings(await readHostCapacity(this.#world), reserved);
    return { limitBytes, workingSetBytes: await this.#cgroupfs.workingSetBytes(this.#directory(["kubepods"])) };
  }

  /** The memory of Guaranteed and of Burstable pods that is protected from reclaim. */
  protectedBytes(): ReturnType<typeof protectedBytes> {
    return protectedBytes(this.#world.resources.memoryQos?.reserves === true ? this.#activePods() : []);
  }

  /** Returns the number of the pod's processes and threads. */
  pidCount(pod: Pod): Promise<number> {
    return this.#cgroupfs.pidCount(this.#directory(podCgroupPath(pod)));
  }

  #updateShared(): Promise<void> {
    return this.#turns.withPermit(async () => {
      await this.#logged("create kubepods", async () => {
        if (!this.#isCreated) await this.#manager.create(branches.map((branch) => this.#directory(branch)));
        this.#isCreated = true;
      });
      await this.#logged("enforce allocatable", () => this.#limitAllPods());
      await this.#logged("set the QoS cgroups", () => this.#weighClasses());
      await this.#logged("protect the pods' memory", () => this.#protectMemory());
      for (const { path, reservation } of this.#world.resources.reservedCgroups)
        await this.#logged(`limit ${path}`, () => this.#limitReserved(path, reservedCgroupSettings(reservation)));
    });
  }

  async #limitAllPods(): Promise<void> {
    const { enforcesPods, reserved } = this.#world.resources;
    const directory = this.#directory(["kubepods"]);
    const settings = allocatableCgroupSettings(await readHostCapacity(this.#world), enforcesPods ? reserved : {});
    if (this.#written.get(directory) === JSON.stringify(settings)) return;
    // The kernel would kill containers to meet a limit below the usage. Eviction lowers the usage first.
    const { memoryLimitBytes, ...others } = settings;
    const fits = (await this.#cgroupfs.workingSetBytes(directory)) < memoryLimitBytes;
    await this.#update(directory, fits ? settings : others);
  }

  async #weighClasses(): Promise<void> {
    const classes = qosCgroupSettings(this.#activePods());
    const hugePages = unlimitedHugePages((await readHostCapacity(this.#world)).hugePages);
    for (const name of ["burstable", "besteffort"] as const)
      await this.#update(this.#directory(["kubepods", name]), { ...classes[name], hugePages });
  }

  /** A cgroup is protected only as far as its parents are. Without the policy, this removes an earlier kubelet's protection. */
  async #protectMemory(): Promise<void> {
    if ((await this.#cgroupfs.version()) === 1) return;
    const { guaranteed, burstable } = this.protectedBytes();
    const wanted = [
      { path: ["kubepods"], memoryMinBytes: guaranteed + burstable, memoryLowBytes: burstable },
      { path: ["kubepods", "burstable"], memoryMinBytes: 0, memoryLowBytes: burstable },
    ];
    for (const { path, ...settings } of wanted) {
      const directory = this.#directory(path);
      // The kernel keeps whole pages.
      const has = async (name: string, bytes: number): Promise<boolean> =>
        Math.abs(Number((await this.#cgroupfs.readMemory(directory, name)) ?? 0) - bytes) < pageBytesMax;
      if (!(await has("min", settings.memoryMinBytes)) || !(await has("low", settings.memoryLowBytes)))
        await this.#manager.update(directory, settings);
    }
  }

  #activePods(): readonly Pod[] {
    return this.#world.pods().filter(({ status }) => !isTerminalPhase(status?.phase));
  }

  async #limitReserved(path: string, settings: Partial<CgroupSettings>): Promise<void> {
    const { driver } = this.#world.cgroups;
    const isUnit = driver === "systemd" && /\.(slice|service|scope)$/.test(path);
    const directory = isUnit
      ? path
      : cgroupDirectory(cgroupName(path.split("/").slice(1), { driver, root: "" }), driver);
    if ((await this.#cgroupfs.children(directory)).length === 0)
      throw new AppError("kubelet.cgroup", `the cgroup ${directory} does not exist`);
    const isProtected = this.#world.resources.memoryQos?.reserves === true;
    const memoryMinBytes = settings.memoryLimitBytes ?? 0;
    await this.#update(directory, isProtected ? { ...settings, memoryMinBytes } : settings);
  }

  async #update(directory: string, settings: Partial<CgroupSettings>): Promise<void> {
    const wanted = JSON.stringify(settings);
    if (this.#written.get(directory) === wanted) return;
    await this.#manager.update(directory, settings);
    if (this.#isCreated) this.#written.set(directory, wanted);
  }

  #directory(path: readonly string[]): string {
    const { cgroups } = this.#world;
    return cgroupDirectory(cgroupName(path, cgroups), cgroups.driver);
  }

  async #logged(what: string, step: () => Promise<void>): Promise<void> {
    try {
      await step();
      this.#failures.delete(what);
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      if (this.#failures.get(what) !== error.message)
        this.#world.logger.log("warn", `cannot ${what}`, { reason: error.message });
      this.#failures.set(what, error.message);
    }
  }
}
