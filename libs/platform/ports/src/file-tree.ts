// File operations for pod volumes, with modes, owners and symlinks. A pod may have tampered with these files, so no
// call follows a symlink in the last path component unless it says so. Failures are AppErrors: `files.not-found`,
// `files.exists`, `files.busy` (a mount point, or in use), `files.failed`.

export type FileKind = "file" | "directory" | "link" | "socket" | "character-device" | "block-device" | "other";

export type FileFacts = {
  readonly kind: FileKind;
  /** Permission bits, including setuid, setgid and sticky: at most 0o7777. */
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
  readonly sizeBytes: number;
  /** Only for sockets: differs between two that were created at one path. */
  readonly socketId?: string;
};

export type Ownership = {
  readonly uid?: number | undefined;
  readonly gid?: number | undefined;
  /** Not applied to links. */
  readonly mode?: number | undefined;
};

/** An open file or directory. `path` keeps referring to it even if its original path is renamed or replaced. */
export type PinnedFile = {
  readonly path: string;
  readonly facts: FileFacts;
  release(): Promise<void>;
};

/** These options say what `pin` does about a path that is missing, or that may not answer. */
export type PinOptions = {
  /** Missing directories are created with this mode; `inherit` is the mode of the root. */
  readonly makeMode?: number | "inherit" | undefined;
  /**
   * The path is on a file server. No thread of this process waits for it, and after this time the call fails with
   * `program.timeout`.
   */
  readonly timeoutMs?: number | undefined;
};

/** Capacity and usage of the filesystem that contains a path. */
export type FileSpace = {
  readonly capacityBytes: number;
  /** Available to non-root users. */
  readonly availableBytes: number;
  readonly inodes: number;
  readonly inodesFree: number;
};

export interface FileTree {
  /** lstat, or stat with `follow`. Undefined if the path does not exist. */
  look(path: string, options?: { readonly follow?: boolean }): Promise<FileFacts | undefined>;
  space(path: string): Promise<FileSpace>;
  /** The real path, with symlinks resolved. */
  resolve(path: string): Promise<string>;
  /** Names (not paths) in a directory, sorted by bytes. */
  list(directory: string): Promise<readonly string[]>;
  /** The whole file; with `lastBytes`, only its end. */
  read(path: string, options?: { readonly lastBytes?: number; readonly follow?: boolean }): Promise<Uint8Array>;
  /** Creates or overwrites the file with exactly this mode, regardless of the umask. */
  write(path: string, bytes: Uint8Array, mode: number): Promise<void>;
  /** Makes one directory with exactly this mode. */
  makeDirectory(path: string, mode: number): Promise<void>;
  /** Makes a symbolic link. */
  link(path: string, target: string): Promise<void>;
  readLink(path: string): Promise<string>;
  /** Atomically replaces `to`. */
  rename(from: string, to: string): Promise<void>;
  change(path: string, ownership: Ownership): Promise<void>;
  /** Removes a file, symlink or directory recursively. Follows no symlink, and fails with `files.busy` at a mount point. */
  remove(path: string): Promise<void>;
  /** Removes a directory without subdirectories. Virtual files in it, as in a cgroup, are removed with it. */
  removeDirectory(path: string): Promise<void>;
  /**
   * Opens the relative `path` under `root`. Symlinks are followed while they stay inside `root`; one that escapes fails
   * with `files.outside`.
   */
  pin(root: string, path: string, options?: PinOptions): Promise<PinnedFile>;
}
