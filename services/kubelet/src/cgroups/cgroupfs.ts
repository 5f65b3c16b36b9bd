// The cgroupfs driver, and read access for both drivers: one unified hierarchy (cgroup v2) or one per controller (v1).
import { AppError, text, utf8 } from "@keelson/base";
import { cgroupFiles, type CgroupSettings } from "@keelson/pods";
import type { FileTree } from "@keelson/ports";
import { makeDirectories } from "../volumes/directories.ts";
import type { CgroupManager } from "./contract.ts";

const mountPoint = "/sys/fs/cgroup";
/** The controllers that the kubelet writes to. The runtime adds the others. */
const limiting = ["cpu", "memory", "pids", "hugetlb"];

export class Cgroupfs implements CgroupManager {
  readonly #files: FileTree;

  constructor(files: FileTree) {
    this.#files = files;
  }

  async version(): Promise<1 | 2> {
    return (await this.#files.look(`${mountPoint}/cgroup.controllers`)) === undefined ? 1 : 2;
  }

  /** Those of cpu, memory, pids and hugetlb that the kernel offers. */
  async controllers(): Promise<readonly string[]> {
    const present =
      (await this.version()) === 2
        ? text(await this.#files.read(`${mountPoint}/cgroup.controllers`)).split(/\s+/)
        : await this.#list(mountPoint);
    return limiting.filter((name) => present.includes(name));
  }

  async create(directories: readonly string[]): Promise<void> {
    for (const directory of directories) {
      for (const controller of await this.controllers())
        await makeDirectories(this.#files, `${await this.#tree(controller)}${directory}`, 0o755);
      if ((await this.version()) === 2) await this.#enableControllers(directory);
    }
  }

  /** Writes every file that it can, and then throws the first failure. A missing cgroup is skipped. */
  async update(directory: string, settings: Partial<CgroupSettings>): Promise<void> {
    const controllers = await this.controllers();
    let failure: AppError | undefined;
    for (const { controller, name, text: value, isOptional } of cgroupFiles(await this.version(), settings)) {
      if (!controllers.includes(controller)) continue;
      const path = `${await this.#tree(controller)}${directory}`;
      if ((await this.#files.look(isOptional === true ? `${path}/${name}` : path)) === undefined) continue;
      try {
        await this.#files.write(`${path}/${name}`, utf8(value), 0o644);
      } catch (error) {
        if (!(error instanceof AppError)) throw error;
        failure ??= new AppError("kubelet.cgroup", `cannot write ${value} to ${path}/${name}: ${error.message}`);
      }
    }
    if (failure !== undefined) throw failure;
  }

  async remove(directory: string): Promise<void> {
    for (const tree of await this.#trees())
      if ((await this.#files.look(`${tree}${directory}`)) !== undefined)
        await this.#files.removeDirectory(`${tree}${directory}`);
  }

  /** The names in a cgroup, in any hierarchy. */
  async children(directory: string): Promise<readonly string[]> {
    const lists = await Promise.all((await this.#trees()).map((tree) => this.#list(`${tree}${directory}`)));
    return [...new Set(lists.flat())];
  }

  /** A file of the memory controller; undefined if it is missing. */
  readMemory(directory: string, name: string): Promise<string | undefined> {
    return this.#read("memory", directory, name);
  }

  /** Returns the number of processes and threads in a cgroup and below it; 0 for a missing cgroup. */
  async pidCount(directory: string): Promise<number> {
    return Number((await this.#read("pids", directory, "current")) ?? 0);
  }

  async #read(controller: string, directory: string, name: string): Promise<string | undefined> {
    const path = `${await this.#tree(controller)}${directory}/${controller}.${name}`;
    return (await this.#files.look(path)) === undefined ? undefined : text(await this.#files.read(path));
  }

  /** The memory in use without the page cache that the kernel would drop first; 0 for a missing cgroup. */
  async workingSetBytes(directory: string): Promise<number> {
    const isUnified = (await this.version()) === 2;
    const used = Number((await this.readMemory(directory, isUnified ? "current" : "usage_in_bytes")) ?? 0);
    const inactive = isUnified ? /^inactive_file (\d+)$/m : /^total_inactive_file (\d+)$/m;
    return Math.max(0, used - Number(inactive.exec((await this.readMemory(directory, "stat")) ?? "")?.[1] ?? 0));
  }

  /** A cgroup v2 has the controllers that all its ancestors pass on. */
  async #enableControllers(directory: string): Promise<void> {
    const wanted = utf8((await this.controllers()).map((name) => `+${name}`).join(" "));
    let parent = mountPoint;
    for (const name of directory.split("/").slice(1)) {
      await this.#files.write(`${parent}/cgroup.subtree_control`, wanted, 0o644);
      parent = `${parent}/${name}`;
    }
  }

  async #tree(controller: string): Promise<string> {
    return (await this.version()) === 2 ? mountPoint : `${mountPoint}/${controller}`;
  }

  async #trees(): Promise<readonly string[]> {
    if ((await this.version()) === 2) return [mountPoint];
    return (await this.#list(mountPoint)).map((name) => `${mountPoint}/${name}`);
  }

  async #list(path: string): Promise<readonly string[]> {
    return (await this.#files.look(path, { follow: true })) === undefined ? [] : await this.#files.list(path);
  }
}
