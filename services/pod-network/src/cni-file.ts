// Installs the CNI configuration, without which the runtime starts no pod. A reboot erases the packet filter, so the
// configuration must not outlive one: it is kept under /run, and the runtime's directory holds only a symbolic link.
import type { Disk, Programs } from "@keelson/ports";
import { cniFileName } from "./cni-config.ts";
import { run } from "./machine/run.ts";
import { readFile, replaceFile } from "./machine/whole-file.ts";

export const defaultRunDir = "/run/keelson-pod-network";

export class CniFile {
  readonly #disk: Disk;
  readonly #programs: Programs;
  readonly #confDir: string;
  readonly #target: string;
  #isLinked = false;

  constructor(world: { readonly disk: Disk; readonly programs: Programs }, confDir: string, runDir = defaultRunDir) {
    this.#disk = world.disk;
    this.#programs = world.programs;
    this.#confDir = confDir;
    this.#target = `${runDir}/${cniFileName}`;
  }

  /** True if something was written. */
  async write(contents: string): Promise<boolean> {
    const link = `${this.#confDir}/${cniFileName}`;
    if (await replaceFile(this.#disk, this.#target, contents)) this.#isLinked = false;
    if (this.#isLinked && (await readFile(this.#disk, link)) === contents) return false;
    // The runtime watches only its own directory, so the link is replaced even if it is already correct.
    await this.#disk.makeDirectory(this.#confDir);
    await run(this.#programs, "ln", ["-sf", this.#target, `${link}.new`]);
    await this.#disk.rename(`${link}.new`, link);
    await this.#disk.syncDirectory(this.#confDir);
    this.#isLinked = true;
    return true;
  }

  async remove(): Promise<void> {
    await this.#disk.remove(`${this.#confDir}/${cniFileName}`);
    await this.#disk.remove(this.#target);
  }
}
