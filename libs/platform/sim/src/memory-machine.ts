// An in-memory file system with `mount` and `umount`, which a simulated kubelet needs to set up volumes. It supports
// directories, files, symlinks, tmpfs and bind mounts. Owners and modes are stored but not enforced.
import { AppError, utf8 } from "@keelson/base";
import type { FileFacts, FileTree, Ownership, Programs } from "@keelson/ports";

type Attributes = { mode: number; uid: number; gid: number };
type Directory = Attributes & { readonly kind: "directory"; readonly entries: Map<string, Inode> };
type File = Attributes & { readonly kind: "file"; bytes: Uint8Array };
type Link = Attributes & { readonly kind: "link"; readonly target: string };
type Inode = Directory | File | Link;
type Mount = { readonly target: string; readonly type: string; readonly root: Inode };

export interface MemoryMachine {
  readonly files: FileTree;
  /** Knows `mount` and `umount` as the kubelet calls them. */
  readonly programs: Programs;
  /** Asked before every change of a file: throw to let it fail. */
  onChange: (() => void) | undefined;
}

const linksMax = 40;

export function createMemoryMachine(): MemoryMachine {
  return new Machine();
}

class Machine implements MemoryMachine {
  onChange: (() => void) | undefined;
  readonly #root = directory(0o755);
  #mounts: readonly Mount[] = [];

  constructor() {
    for (const name of ["etc", "proc", "tmp", "var"]) this.#root.entries.set(name, directory(0o755));
    this.#put("/etc/hosts", file(utf8("127.0.0.1\tlocalhost\n"), 0o644));
  }

  readonly files: FileTree = {
    look: async (path, options) => {
      await Promise.resolve();
      const found = this.#find(options?.follow === true ? this.#real(path) : path);
      return found === undefined ? undefined : factsOf(found);
    },
    space: () =>
      Promise.resolve({ capacityBytes: 2 ** 40, availableBytes: 2 ** 39, inodes: 2 ** 24, inodesFree: 2 ** 23 }),
    resolve: async (path) => {
      await Promise.resolve();
      this.#must(this.#real(path));
      return this.#real(path);
    },
    list: async (path) => {
      await Promise.resolve();
      return [...this.#directory(path).entries.keys()].sort();
    },
    read: async (path, options) => {
      await Promise.resolve();
      if (path === "/proc/self/mountinfo") return utf8(this.#table());
      const found = this.#must(options?.follow === true ? this.#real(path) : path);
      if (found.kind !== "file") throw new AppError("files.failed", `${path} is a ${found.kind}`);
      return found.bytes.slice(Math.max(0, found.bytes.length - (options?.lastBytes ?? found.bytes.length)));
    },
    write: (path, bytes, mode) =>
      this.#change(() => {
        const found = this.#find(path);
        if (found === undefined) return this.#put(path, file(bytes.slice(), mode));
        if (found.kind !== "file") throw new AppError("files.failed", `${path} is a ${found.kind}`);
        found.bytes = bytes.slice();
        found.mode = mode;
      }),
    makeDirectory: (path, mode) => this.#change(() => this.#make(path, directory(mode))),
    link: (path, target) => this.#change(() => this.#make(path, { kind: "link", target, mode: 0o777, uid: 0, gid: 0 })),
    readLink: async (path) => {
      await Promise.resolve();
      const found = this.#must(path);
      if (found.kind !== "link") throw new AppError("files.failed", `${path} is no link`);
      return found.target;
    },
    rename: (from, to) =>
      this.#change(() => {
        const found = this.#must(from);
        this.#directory(parentOf(from)).entries.delete(nameOf(from));
        this.#put(to, found);
      }),
    change: (path, { uid, gid, mode }: Ownership) =>
      this.#change(() => {
        const found = this.#must(path);
        Object.assign(found, { uid: uid ?? found.uid, gid: gid ?? found.gid });
        if (mode !== undefined && found.kind !== "link") found.mode = mode;
      }),
    remove: (path) =>
      this.#change(() => {
        if (this.#find(path) === undefined) return;
        const mounted = this.#mounts.find(({ target }) => target === path || target.startsWith(`${path}/`));
        if (mounted !== undefined) throw new AppError("files.busy", `something is mounted at ${mounted.target}`);
        this.#directory(parentOf(path)).entries.delete(nameOf(path));
      }),
    removeDirectory: (path) =>
      this.#change(() => {
        const inside = [...this.#directory(path).entries.values()];
        if (inside.some(({ kind }) => kind === "directory")) throw new AppError("files.exists", `${path} is not empty`);
        this.#directory(parentOf(path)).entries.delete(nameOf(path));
      }),
    pin: async (root, path, options) => {
      await Promise.resolve();
      const real = this.#real(`${root}/${path}`);
      const base = this.#real(root);
      if (path.split("/").includes("..") || (real !== base && !real.startsWith(base === "/" ? "/" : `${base}/`)))
        throw new AppError("files.outside", `subpath "${path}" not within volume path "${root}"`);
      const makeMode = options?.makeMode === "inherit" ? this.#must(base).mode : options?.makeMode;
      if (makeMode !== undefined) this.#makeAll(real, makeMode);
      return { path: real, facts: factsOf(this.#must(real)), release: () => Promise.resolve() };
    },
  };

  readonly programs: Programs = {
    run: async (command, args) => {
      await Promise.resolve();
      const target = args.at(-1) ?? "";
      const fail = (why: string) => ({ code: 32, stdout: "", stderr: `${command}: ${target}: ${why}.\n` });
      if (command === "umount") {
        const index = this.#mounts.findLastIndex((mount) => mount.target === target);
        if (index < 0) return fail("not mounted");
        this.#mounts = this.#mounts.toSpliced(index, 1);
      } else if (command === "mount") {
        if (this.#find(target) === undefined) return fail("mount point does not exist");
        const isBind = args.includes("--bind");
        const ownType = args.includes("-t") ? args[args.indexOf("-t") + 1] : undefined;
        const source = isBind ? this.#find(args.at(-2) ?? "") : directory(0o1777);
        if (source === undefined) return fail("special device does not exist");
        this.#mounts = [...this.#mounts, { target, type: ownType ?? "ext4", root: source }];
      } else throw new AppError("program.missing", `there is no program ${command} on this machine`);
      return { code: 0, stdout: "", stderr: "" };
    },
  };

  #table(): string {
    return this.#mounts
      .map(
        ({ target, type }, index) => `${index + 30} 1 0:${index + 30} / ${escaped(target)} rw - ${type} ${type} rw\n`,
      )
      .join("");
  }

  async #change(action: () => void): Promise<void> {
    await Promise.resolve();
    this.onChange?.();
    action();
  }

  /** Follows symlinks in the middle of the path, but not one at its end. */
  #find(path: string): Inode | undefined {
    const parent = parentOf(path);
    if (parent === path) return this.#root;
    const real = parent === "/" ? "/" : this.#real(parent);
    return this.#at(`${real === "/" ? "" : real}/${nameOf(path)}`);
  }

  /** At a path without links. */
  #at(path: string): Inode | undefined {
    let inode: Inode | undefined = this.#root;
    let at = "";
    for (const name of path.split("/").filter((part) => part !== "")) {
      if (inode?.kind !== "directory") return undefined;
      at += `/${name}`;
      const mounted = this.#mounts.findLast(({ target }) => target === at);
      inode = mounted?.root ?? inode.entries.get(name);
    }
    return inode;
  }

  /** The path without links; names that are missing stay as they are. */
  #real(path: string, depth = 0): string {
    if (depth > linksMax) throw new AppError("files.failed", `too many links: ${path}`);
    const names = path.split("/").filter((name) => name !== "" && name !== ".");
    let at = "";
    for (const [index, name] of names.entries()) {
      if (name === "..") {
        at = at.replace(/\/[^/]*$/, "");
        continue;
      }
      const found = this.#at(`${at}/${name}`);
      if (found?.kind === "link") {
        const target = found.target.startsWith("/") ? found.target : `${at}/${found.target}`;
        return this.#real([target, ...names.slice(index + 1)].join("/"), depth + 1);
      }
      at += `/${name}`;
    }
    return at === "" ? "/" : at;
  }

  #must(path: string): Inode {
    const found = this.#find(path);
    if (found === undefined) throw new AppError("files.not-found", `no such file: ${path}`);
    return found;
  }

  #directory(path: string): Directory {
    const found = this.#must(path);
    const real = found.kind === "link" ? this.#must(this.#real(path)) : found;
    if (real.kind !== "directory") throw new AppError("files.failed", `not a directory: ${path}`);
    return real;
  }

  #make(path: string, inode: Inode): void {
    if (this.#find(path) !== undefined) throw new AppError("files.exists", `${path} exists`);
    this.#put(path, inode);
  }

  #makeAll(path: string, mode: number): void {
    if (this.#find(path) !== undefined) return;
    this.#makeAll(parentOf(path), mode);
    this.#put(path, directory(mode));
  }

  #put(path: string, inode: Inode): void {
    this.#directory(parentOf(path)).entries.set(nameOf(path), inode);
  }
}

function directory(mode: number): Directory {
  return { kind: "directory", entries: new Map(), mode, uid: 0, gid: 0 };
}

function file(bytes: Uint8Array, mode: number): File {
  return { kind: "file", bytes, mode, uid: 0, gid: 0 };
}

function factsOf(inode: Inode): FileFacts {
  const { kind, mode, uid, gid } = inode;
  return { kind, mode, uid, gid, sizeBytes: inode.kind === "file" ? inode.bytes.length : 0 };
}

function parentOf(path: string): string {
  return path.replace(/\/+[^/]*\/*$/, "") || "/";
}

function nameOf(path: string): string {
  return /([^/]*)\/*$/.exec(path)?.[1] ?? "";
}

function escaped(path: string): string {
  return path.replace(/[ \t\n\\]/g, (character) => `\\${character.charCodeAt(0).toString(8).padStart(3, "0")}`);
}
