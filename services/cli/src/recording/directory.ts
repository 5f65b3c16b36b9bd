// The directory of a recording: its store, what it says about itself, and the address of the process that has it open.
import { chmodSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { gitIgnoreFile, makeIgnoredDirectory } from "@keelson/adapters/ignored-directory";
import { memorySettings } from "@keelson/adapters/memory";
import { lockDirectory } from "@keelson/adapters/node";
import { writeWhole } from "@keelson/adapters/whole-file";
import { type JsonObject, textAt } from "@keelson/api";
import { AppError, messageOf } from "@keelson/base";
import type { Flags } from "@keelson/components";
import type { SavedRecording } from "@keelson/recorder";
import { objectIn } from "../history/json-line.ts";
import { deferAlsoAtExit, type PrivateMember, startPrivateMember } from "../history/private-member.ts";

/** The token grants read access to everything. */
export type OwnerAccess = { readonly url: string; readonly token: string };

const format = "keelson-recording";
const [savedFile, accessFile] = ["recording.json", "server.json"];
/** Exists from the creation of the directory until the first save. Only then may a leftover store be deleted. */
const unfinishedFile = "recording.unfinished";
/** An object can be several times larger as JSON than in the recorded cluster's etcd. */
const objectBytesMax = 16 * 1024 * 1024;
/** The Raft log is also in memory, and a single member has no follower that would need it. */
const shortLog: Flags = { "snapshot-count": 500, "snapshot-catchup-entries": 10, "gc-tuning": "off" };

export class RecordingDirectory {
  readonly path: string;

  constructor(path: string) {
    this.path = resolve(path);
  }

  /** Undefined if there is no recording yet. Throws AppError `record.invalid`. */
  read(): SavedRecording | undefined {
    const saved = this.#json(savedFile);
    if (saved === undefined) return undefined;
    const hasParts = ["resources", "unrecorded", "gaps"].every((name) => Array.isArray(saved[name]));
    if (textAt(saved, "format") !== format || !hasParts) throw this.#invalid(`has a damaged ${savedFile}`);
    if (saved["version"] !== 1) throw this.#invalid("was written by a later release of Keelson");
    if (saved["start"] !== undefined && !existsSync(join(this.path, "store")))
      throw this.#invalid("has lost its store");
    const { format: _format, version: _version, ...recording } = saved;
    return recording as unknown as SavedRecording;
  }

  save(recording: SavedRecording): void {
    this.#write(savedFile, { format, version: 1, ...recording });
    rmSync(join(this.path, unfinishedFile), { force: true });
  }

  /**
   * Takes the lock of a directory that has no recording yet, and makes it the owner's alone. Rejects with AppError
   * `record.invalid` if it holds anything that a recorder did not put there, and with `dir.locked`.
   */
  async create(): Promise<void> {
    const marker = join(this.path, unfinishedFile);
    try {
      makeIgnoredDirectory(this.path);
      // A name such as `store` proves nothing by itself: a user's folder can have it too.
      const own = existsSync(marker) ? [unfinishedFile, "lock", "store", accessFile] : [];
      const other = readdirSync(this.path).find((name) => ![...own, "lost+found", gitIgnoreFile].includes(name));
      if (other !== undefined) throw this.#invalid(`is neither a recording nor empty: it has ${other}`);
      chmodSync(this.path, 0o700);
      writeFileSync(marker, "");
      await this.lock();
      // Another recorder may have begun and ended here since the caller looked. Its store must stay.
      if (this.read() !== undefined) throw this.#invalid("has just become a recording: run the command again");
      rmSync(join(this.path, "store"), { recursive: true, force: true });
    } catch (error) {
      throw error instanceof AppError ? error : this.#invalid(`cannot be created: ${messageOf(error)}`);
    }
  }

  /** Until this process ends. Rejects with AppError `dir.locked`. */
  async lock(): Promise<void> {
    await lockDirectory(this.path);
    makeIgnoredDirectory(this.path, { ownNames: [savedFile, unfinishedFile, accessFile, "lock", "store"] });
    rmSync(join(this.path, accessFile), { force: true });
  }

  /** Undefined until the process that holds the lock serves. */
  access(): OwnerAccess | undefined {
    const access = this.#json(accessFile);
    return access && { url: textAt(access, "url"), token: textAt(access, "token") };
  }

  publish(access: OwnerAccess, cleanup: AsyncDisposableStack): void {
    this.#write(accessFile, access);
    deferAlsoAtExit(cleanup, () => rmSync(join(this.path, accessFile), { force: true }));
  }

  /** Needs the lock. */
  startStore(flags: Flags, cleanup: AsyncDisposableStack): Promise<PrivateMember> {
    const socketDir = mkdtempSync(join(tmpdir(), "keelson-record-"));
    deferAlsoAtExit(cleanup, () => rmSync(socketDir, { recursive: true, force: true }));
    const failure = (log: string): AppError =>
      new AppError("record.store", `the store of ${this.path} did not start: ${log}`);
    const own = { ...flags, "max-request-bytes": objectBytesMax, "quota-backend-bytes": -1, ...shortLog };
    return startPrivateMember(
      {
        name: "recording",
        dataDir: join(this.path, "store"),
        socketDir,
        flags: own,
        memory: memorySettings["recording-store"],
        failure,
      },
      cleanup,
    );
  }

  #write(name: string, value: object): void {
    try {
      writeWhole(join(this.path, name), JSON.stringify(value));
    } catch (error) {
      throw new AppError("record.store", `cannot write ${join(this.path, name)}: ${messageOf(error)}`, {
        cause: error,
      });
    }
  }

  #json(name: string): JsonObject | undefined {
    try {
      return objectIn(readFileSync(join(this.path, name), "utf8"));
    } catch (error) {
      if (error instanceof Error && "code" in error && error.code === "ENOENT") return undefined;
      throw this.#invalid(`cannot be read: ${messageOf(error)}`);
    }
  }

  #invalid(problem: string): AppError {
    return new AppError("record.invalid", `${this.path} ${problem}`);
  }
}
