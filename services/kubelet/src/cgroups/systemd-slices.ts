// The systemd cgroup driver. Limits are set as slice properties, which systemd restores whenever it reloads, and then in
// the cgroup files, because systemd has no hugetlb limits. The CPU quota is left to systemd, which takes whole percents.
import { AppError, utf8 } from "@keelson/base";
import { sliceProperties, type CgroupSettings } from "@keelson/pods";
import type { FileTree, Programs } from "@keelson/ports";
import { makeDirectories } from "../volumes/directories.ts";
import type { Cgroupfs } from "./cgroupfs.ts";
import type { CgroupManager } from "./contract.ts";

export type SystemdSlicesWorld = {
  readonly programs: Programs;
  readonly files: FileTree;
  readonly cgroupfs: Cgroupfs;
};

export class SystemdSlices implements CgroupManager {
  readonly #world: SystemdSlicesWorld;

  constructor(world: SystemdSlicesWorld) {
    this.#world = world;
  }

  async create(directories: readonly string[]): Promise<void> {
    await this.#keepAtShutdown(directories[0] ?? "");
    await this.#systemctl(["start", ...directories.map(sliceOf)]);
    await this.#world.cgroupfs.create(directories);
  }

  async update(directory: string, settings: Partial<CgroupSettings>): Promise<void> {
    const { cgroupfs } = this.#world;
    const properties = sliceProperties(settings, await cgroupfs.version());
    if (properties.length > 0) await this.#systemctl(["set-property", "--runtime", sliceOf(directory), ...properties]);
    const { cpuLimit: _rounded, ...exact } = settings;
    await cgroupfs.update(directory, exact);
  }

  async remove(directory: string): Promise<void> {
    const { cgroupfs } = this.#world;
    const slice = sliceOf(directory);
    if (!(await cgroupfs.children(directory.slice(0, -slice.length - 1))).includes(slice)) return;
    await this.#systemctl(["stop", slice]);
    await this.#systemctl(["revert", "--no-reload", slice]);
    await cgroupfs.remove(directory);
  }

  /**
   * By default systemd stops a slice, and the containers in it, as soon as the host begins to shut down. That would
   * precede the preStop hooks. The drop-ins cover this slice, its parents and, by prefix, the slices below it.
   */
  async #keepAtShutdown(directory: string): Promise<void> {
    const { files } = this.#world;
    const slices = [...directory.split("/").slice(1), sliceOf(directory).replace(/\.slice$/, "-.slice")];
    let isChanged = false;
    for (const slice of slices) {
      const folder = `/run/systemd/system/${slice}.d`;
      if ((await files.look(`${folder}/${dropIn}`)) !== undefined) continue;
      await makeDirectories(files, folder, 0o755);
      await files.write(`${folder}/${dropIn}`, utf8("[Unit]\nDefaultDependencies=no\n"), 0o644);
      isChanged = true;
    }
    if (isChanged) await this.#systemctl(["daemon-reload"]);
  }

  async #systemctl(args: readonly string[]): Promise<void> {
    const { code, stderr } = await this.#world.programs.run("systemctl", args);
    if (code !== 0) throw new AppError("kubelet.cgroup", `systemctl ${args.join(" ")}: ${stderr.trim()}`);
  }
}

const dropIn = "50-keelson-kubelet.conf";

function sliceOf(directory: string): string {
  return directory.slice(directory.lastIndexOf("/") + 1);
}
