// Follows an API server's audit log as it grows and is rotated, from its present end.
import { type FileHandle, open, stat } from "node:fs/promises";
import type { JsonObject } from "@keelson/api";
import { AppError, messageOf } from "@keelson/base";
import { LineSplitter } from "@keelson/control";
import type { Scope } from "@keelson/ports";
import { objectIn } from "../history/json-line.ts";

const pollMs = 200;
const chunkBytes = 256 * 1024;
/** An event can hold a request and a response. A longer line is skipped. */
const lineBytesMax = 16 * 1024 * 1024;

export class AuditLog {
  readonly #path: string;
  #file: FileHandle;
  #offset: number;
  #lines = new LineSplitter(lineBytesMax);

  /** Throws AppError `file.unreadable`, or `file.invalid` if it is not in the JSON format. */
  static async open(path: string): Promise<AuditLog> {
    try {
      const file = await open(path);
      const { buffer, bytesRead } = await file.read(new Uint8Array(1), 0, 1, 0);
      if (bytesRead === 0 || buffer[0] === "{".charCodeAt(0)) return new AuditLog(path, file, (await file.stat()).size);
      await file.close();
    } catch (error) {
      throw new AppError("file.unreadable", `cannot read the audit log ${path}: ${messageOf(error)}`, { cause: error });
    }
    throw new AppError("file.invalid", `${path} is not an audit log with one JSON event on each line`);
  }

  private constructor(path: string, file: FileHandle, offset: number) {
    this.#path = path;
    this.#file = file;
    this.#offset = offset;
  }

  close(): Promise<void> {
    return this.#file.close();
  }

  async follow(onEvent: (event: JsonObject) => void, scope: Scope): Promise<void> {
    for (; !scope.stopped; await scope.sleep(pollMs)) await this.poll(onEvent);
  }

  /** Delivers the events that were appended since the last call. */
  async poll(onEvent: (event: JsonObject) => void): Promise<void> {
    // Between the two steps of a rotation there is no file.
    const [named, opened] = [await stat(this.#path).catch(() => undefined), await this.#file.stat()];
    if (opened.size < this.#offset) this.#rewind();
    await this.#read(onEvent);
    const next =
      named === undefined || named.ino === opened.ino ? undefined : await open(this.#path).catch(() => undefined);
    if (next === undefined) return;
    await this.#file.close();
    this.#file = next;
    this.#rewind();
    await this.#read(onEvent);
  }

  #rewind(): void {
    this.#offset = 0;
    this.#lines = new LineSplitter(lineBytesMax);
  }

  async #read(onEvent: (event: JsonObject) => void): Promise<void> {
    for (const buffer = new Uint8Array(chunkBytes); ;) {
      const { bytesRead } = await this.#file.read(buffer, 0, chunkBytes, this.#offset);
      if (bytesRead === 0) return;
      this.#offset += bytesRead;
      try {
        for (const line of this.#lines.push(buffer.subarray(0, bytesRead))) onEvent(objectIn(line));
      } catch (error) {
        if (!(error instanceof AppError)) throw error;
        this.#lines = new LineSplitter(lineBytesMax);
      }
    }
  }
}
