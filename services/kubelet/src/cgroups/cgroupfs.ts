// The cgroupfs driver: one unified hierarchy (cgroup v2) or one per controller (cgroup v1).
import type { Pod } from "@keelson/api";
import { AppError, messageOf, utf8 } from "@keelson/base";
import { qosCgroupSettings, cgroupFiles, podCgroupPath, podCgroupSettings, type CgroupSettings } from "@keelson/pods";
import type { FileTree, Logger } from "@keelson/ports";
import type { PodCgroups } from "./contract.ts";

export type CgroupfsWorld = {
  readonly files: FileTree;
  readonly logger: Logger;
  /** The root cgroup for pods, without a trailing slash. */
  readonly cgroupRoot: string;
  /** All pods of the node. */
  readonly pods: () => readonly Pod[];
};

const mountPoint = "/sys/fs/cgroup";
const branches = [["kubepods"], ["kubepods", "burstable"], ["kubepods", "besteffort"]] as const;

export class Cgroupfs implements PodCgroups {
  readonly #world: CgroupfsWorld;

  constructor(world: CgroupfsWorld) {
    this.#world = world;
  }

  async set(pod: Pod): Promise<void> {
    const classes = qosCgroupSettings(this.#world.pods());
    await this.#logged("set", async () => {
      await this.#write(podCgroupPath(pod), podCgroupSettings(pod));
      for (const name of ["burstable", "besteffort"] as const) await this.#write(["kubepods", name], classes[name]);
    });
  }

  async liftLimits(pod: Pod): Promise<void> {
    const settings = { ...podCgroupSettings(pod), cpuLimit: 0, memoryLimitBytes: 0 };
    await this.#logged("loosen", () => this.#write(podCgroupPath(pod), settings));
  }

  async remove(uid: string): Promise<void> {
    const { files } = this.#world;
    await this.#logged("remove", async () => {
      for (const tree of await this.#trees())
        for (const branch of branches) {
          const directory = `${this.#in(tree, branch)}/pod${uid}`;
          if ((await files.look(directory)) !== undefined) await files.removeDirectory(directory);
        }
    });
  }

  async removeUnknown(isKnown: (uid: string) => boolean): Promise<void> {
    const { files } = this.#world;
    const unknown = new Set<string>();
    await this.#logged("list", async () => {
      for (const tree of await this.#trees())
        for (const branch of branches) {
          const directory = this.#in(tree, branch);
          if ((await files.look(directory)) === undefined) continue;
          for (const name of await files.list(directory))
            if (name.startsWith("pod") && !isKnown(name.slice(3))) unknown.add(name.slice(3));
        }
    });
    for (const uid of unknown) await this.remove(uid);
  }

  /** A QoS class without pods has no cgroup. */
  async #write(path: readonly string[], settings: CgroupSettings): Promise<void> {
    const { files } = this.#world;
    const isUnified = await this.#isUnified();
    for (const { controller, name, text } of cgroupFiles(isUnified ? 2 : 1, settings)) {
      const directory = this.#in(isUnified ? mountPoint : `${mountPoint}/${controller}`, path);
      if ((await files.look(directory)) !== undefined) await files.write(`${directory}/${name}`, utf8(text), 0o644);
    }
  }

  #in(tree: string, path: readonly string[]): string {
    return `${tree}${this.#world.cgroupRoot}/${path.join("/")}`;
  }

  async #isUnified(): Promise<boolean> {
    return (await this.#world.files.look(`${mountPoint}/cgroup.controllers`)) !== undefined;
  }

  async #trees(): Promise<readonly string[]> {
    if (await this.#isUnified()) return [mountPoint];
    return (await this.#world.files.list(mountPoint)).map((name) => `${mountPoint}/${name}`);
  }

  async #logged(what: string, step: () => Promise<void>): Promise<void> {
    try {
      await step();
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      this.#world.logger.log("warn", `cannot ${what} cgroups`, { reason: messageOf(error) });
    }
  }
}
