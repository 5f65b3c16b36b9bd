// Creates the kubelet's mounts, and unmounts everything below a directory.
import { AppError, text } from "@keelson/base";
import { mountsUnder, parseMountTable, type MountEntry } from "@keelson/pods";
import type { FileTree, ProgramResult, Programs } from "@keelson/ports";
import { readSwapBytes } from "../host/host-facts.ts";
import { fileServerTimeoutMs } from "../limits.ts";

export class Mounts {
  readonly #files: FileTree;
  readonly #programs: Programs;

  constructor(world: { readonly files: FileTree; readonly programs: Programs }) {
    this.#files = world.files;
    this.#programs = world.programs;
  }

  async table(): Promise<readonly MountEntry[]> {
    return parseMountTable(text(await this.#files.read("/proc/self/mountinfo")));
  }

  /** Reads the mount table, and never the path itself, which hangs if its file server does. */
  async has(target: string): Promise<boolean> {
    return (await this.table()).some((entry) => entry.target === target);
  }

  /** `sizeBytes` 0: as much as the machine allows. */
  async tmpfs(directory: string, sizeBytes: number): Promise<void> {
    const options = sizeBytes === 0 ? [] : ["-o", `size=${sizeBytes}`];
    const args = ["-t", "tmpfs", ...options, "tmpfs", directory];
    // Keeps Secrets and tokens out of the swap. Kernels before 6.4 reject the option.
    const hasSwap = (await readSwapBytes(this.#files)) > 0;
    if (hasSwap && (await this.#programs.run("mount", ["-o", "noswap", ...args])).code === 0) return;
    await this.#run("mount", args);
  }

  /** `source` is not canonicalized, because it may be a file descriptor path of this process. */
  async bind(source: string, target: string): Promise<void> {
    await this.#run("mount", ["--no-canonicalize", "--bind", source, target]);
  }

  /**
   * Mounts below `source` are left out, also later ones, so that clearing `target` cannot unmount them there. The mount is then
   * made shared by itself, because runtimes reject a private one for `HostToContainer`, with which Velero's pods read it.
   */
  async bindWithoutSubmounts(source: string, target: string): Promise<void> {
    await this.#run("mount", ["--make-private", "--make-shared", "--bind", source, target]);
  }

  /** Adds flags such as `noexec` to a bind mount, and keeps those that it has. */
  async restrict(target: string, flags: readonly string[]): Promise<void> {
    await this.#run("mount", ["-o", ["remount", "bind", ...flags].join(","), target]);
  }

  /** Returns false if the file server of the path does not answer in time. It is a child process that waits. */
  async answers(path: string): Promise<boolean> {
    const asking = this.#programs.run("stat", ["-f", path], { timeoutMs: fileServerTimeoutMs });
    return (await unlessTimedOut(asking)) !== undefined;
  }

  /** Unmounts everything at or below `directory`. Throws `files.busy` if something is in use. */
  async clear(directory: string): Promise<void> {
    let left = mountsUnder(await this.table(), directory);
    while (left.length > 0) {
      const problems: string[] = [];
      for (const { target } of left) {
        // With these flags, nothing asks a file server before the mount is detached. The kernel may wait for one after that.
        const args = ["--no-canonicalize", "--internal-only", target];
        const ended = await unlessTimedOut(this.#programs.run("umount", args, { timeoutMs: fileServerTimeoutMs }));
        if (ended?.code !== 0) problems.push(ended?.stderr.trim() ?? `umount ${target} timed out`);
      }
      // One unmount can propagate to others, so re-read the mount table.
      const before = left.length;
      left = mountsUnder(await this.table(), directory);
      if (left.length >= before) throw new AppError("files.busy", problems.join("; "), { retryable: true });
    }
  }

  async #run(program: string, args: readonly string[]): Promise<void> {
    const { code, stderr } = await this.#programs.run(program, args);
    if (code === 0) return;
    const why = stderr.trim() === "" ? `exit code ${code}` : stderr.trim();
    throw new AppError("files.failed", `${program} ${args.join(" ")}: ${why}`, { retryable: true });
  }
}

async function unlessTimedOut(running: Promise<ProgramResult>): Promise<ProgramResult | undefined> {
  try {
    return await running;
  } catch (error) {
    if (error instanceof AppError && error.code === "program.timeout") return undefined;
    throw error;
  }
}
