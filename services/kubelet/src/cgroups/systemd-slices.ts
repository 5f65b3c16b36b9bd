// The systemd cgroup driver. systemd owns the cgroup files, so limits are set as slice properties.
import type { Pod } from "@keelson/api";
import { AppError, messageOf } from "@keelson/base";
import {
  cgroupName,
  cgroupParent,
  qosCgroupSettings,
  podCgroupSettings,
  sliceProperties,
  type CgroupSettings,
} from "@keelson/pods";
import type { Logger, Programs } from "@keelson/ports";
import type { PodCgroups } from "./contract.ts";

export type SystemdSlicesWorld = {
  readonly programs: Programs;
  readonly logger: Logger;
  readonly cgroupRoot: string;
  /** All pods of the node. */
  readonly pods: () => readonly Pod[];
};

export class SystemdSlices implements PodCgroups {
  readonly #world: SystemdSlicesWorld;
  readonly #cgroups: { readonly driver: "systemd"; readonly root: string };

  constructor(world: SystemdSlicesWorld) {
    this.#world = world;
    this.#cgroups = { driver: "systemd", root: world.cgroupRoot };
  }

  async set(pod: Pod): Promise<void> {
    await this.#write(cgroupParent(pod, this.#cgroups), podCgroupSettings(pod));
    const classes = qosCgroupSettings(this.#world.pods());
    for (const name of ["burstable", "besteffort"] as const)
      await this.#write(cgroupName(["kubepods", name], this.#cgroups), classes[name]);
  }

  async liftLimits(pod: Pod): Promise<void> {
    const settings = { ...podCgroupSettings(pod), cpuLimit: 0, memoryLimitBytes: 0 };
    await this.#write(cgroupParent(pod, this.#cgroups), settings);
  }

  async remove(uid: string): Promise<void> {
    const slices = (await this.#slices()).filter((slice) => uidOf(slice) === uid);
    if (slices.length === 0) return;
    await this.#run(["stop", ...slices]);
    await this.#run(["revert", ...slices]);
  }

  async removeUnknown(isKnown: (uid: string) => boolean): Promise<void> {
    for (const uid of new Set((await this.#slices()).map(uidOf))) if (!isKnown(uid)) await this.remove(uid);
  }

  /** The slices of all pods under this kubelet's cgroup root. */
  async #slices(): Promise<readonly string[]> {
    const pattern = `${cgroupName(["kubepods"], this.#cgroups).replace(/\.slice$/, "")}-*pod*.slice`;
    const listed = await this.#run(["list-units", "--all", "--plain", "--no-legend", pattern]);
    return listed.split("\n").flatMap((line) => line.trim().split(/\s+/)[0] || []);
  }

  async #write(slice: string, settings: CgroupSettings): Promise<void> {
    await this.#run(["set-property", "--runtime", slice, ...sliceProperties(settings)]);
  }

  async #run(args: readonly string[]): Promise<string> {
    try {
      const { code, stdout, stderr } = await this.#world.programs.run("systemctl", args);
      if (code === 0) return stdout;
      this.#world.logger.log("warn", "systemd rejected a cgroup change", { args, reason: stderr.trim() });
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      this.#world.logger.log("warn", "cannot reach systemd", { reason: messageOf(error) });
    }
    return "";
  }
}

/** Slice names have underscores where pod UIDs have dashes. */
function uidOf(slice: string): string {
  return (/-pod([^-]+)\.slice$/.exec(slice)?.[1] ?? "").replaceAll("_", "-");
}
