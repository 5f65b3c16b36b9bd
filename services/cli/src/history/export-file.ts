// The file of `keelson export`: gzip-compressed JSON lines. A header is followed by the objects at its revision, and
// then by the changes after it.
import { createReadStream, createWriteStream, rmSync } from "node:fs";
import { open } from "node:fs/promises";
import { PassThrough } from "node:stream";
import { pipeline } from "node:stream/promises";
import { constants, createGunzip, createGzip, gunzipSync } from "node:zlib";
import { renameDurably } from "@keelson/adapters/whole-file";
import { fieldAt, isJsonObject, type JsonObject, textAt } from "@keelson/api";
import { AppError, messageOf } from "@keelson/base";
import { linesOf } from "@keelson/control";
import type { ChangeRecord, RecordingStatus, StoredObject } from "@keelson/history";
import type { Recording } from "@keelson/service-apiserver";
import { type OutputKind, requireReplaceable } from "../output-file.ts";
import { objectIn } from "./json-line.ts";

const format = "keelson-history";
/** A file is held in memory while it is open. */
const exportBytesMax = 1024 ** 3;
/** Lines are compressed together, because each write to gzip is a round trip to the thread pool. */
const chunkLengthMin = 256 * 1024;

const exportKind: OutputKind = { name: "a file of keelson export", matches: beginsAsExport };

/** The file replaces only another export. It appears only when it is complete, and only its owner can read it. `recording` says what its source lacks. */
export async function writeExport(
  path: string,
  revision: number,
  entries: AsyncIterable<StoredObject | ChangeRecord>,
  recording?: RecordingStatus,
): Promise<void> {
  async function* chunks(): AsyncIterable<string> {
    let bytes = 0;
    let chunk = `${JSON.stringify({ format, version: 1, revision, recording })}\n`;
    for await (const entry of entries) {
      const line = `${JSON.stringify(entry)}\n`;
      if ((bytes += line.length) > exportBytesMax) throw tooLarge();
      chunk += line;
      if (chunk.length < chunkLengthMin) continue;
      yield chunk;
      chunk = "";
    }
    yield chunk;
  }
  requireReplaceable(path, exportKind);
  const partial = `${path}.${process.pid}.partial`;
  try {
    await pipeline(chunks(), createGzip(), createWriteStream(partial, { mode: 0o600, flags: "wx" }));
    renameDurably(partial, path);
  } catch (error) {
    rmSync(partial, { force: true });
    throw error instanceof AppError ? error : new AppError("cli.export", `cannot write ${path}: ${messageOf(error)}`);
  }
}

/** Also reads a file that has been decompressed. */
export async function readExport(path: string): Promise<Recording> {
  const entries: JsonObject[] = [];
  try {
    const decompress = (await isCompressed(path)) ? createGunzip() : new PassThrough();
    await pipeline(createReadStream(path), decompress, async (pieces: AsyncIterable<Uint8Array>) => {
      let bytes = 0;
      for await (const line of linesOf(pieces)) {
        if ((bytes += line.length) > exportBytesMax) throw tooLarge();
        if (line.trim() !== "") entries.push(objectIn(line));
      }
    });
  } catch (error) {
    throw new AppError("cli.export", `cannot read ${path}: ${messageOf(error)}`, { cause: error });
  }
  return recordingOf(path, entries);
}

function recordingOf(path: string, [header, ...entries]: readonly JsonObject[]): Recording {
  const invalid = (problem: string): AppError => new AppError("cli.export", `${path} ${problem}`);
  const revision = fieldAt(header, "revision");
  if (textAt(header, "format") !== format || typeof revision !== "number")
    throw invalid("is not a file of keelson export");
  if (fieldAt(header, "version") !== 1) throw invalid("was written by a later release of Keelson");
  const objects: StoredObject[] = [];
  const records: ChangeRecord[] = [];
  for (const [index, entry] of entries.entries()) {
    const own = fieldAt(entry, "revision");
    const hasRef = ["group", "resource", "namespace", "name"].every(
      (field) => typeof fieldAt(entry, "ref", field) === "string",
    );
    const isRecord =
      typeof own === "number" && own >= (records.at(-1)?.revision ?? revision + 1) && isJsonObject(entry["cause"]);
    const isObject = isJsonObject(entry["object"]);
    if (hasRef && isRecord && (isObject || entry["object"] === undefined)) records.push(entry as ChangeRecord);
    else if (hasRef && own === undefined && isObject) objects.push(entry as StoredObject);
    else throw invalid(`is damaged in line ${index + 2}`);
  }
  const status = fieldAt(header, "recording");
  if (status === undefined) return { revision, objects, records };
  if (!["resources", "unrecorded", "gaps"].every((name) => Array.isArray(fieldAt(status, name))))
    throw invalid("is damaged in line 1");
  return { revision, objects, records, status: status as unknown as RecordingStatus };
}

function beginsAsExport(head: Buffer): boolean {
  const hasHeader = (text: Buffer): boolean => text.toString("latin1").startsWith(`{"format":"${format}"`);
  try {
    return hasHeader(head) || hasHeader(gunzipSync(head, { finishFlush: constants.Z_SYNC_FLUSH }));
  } catch {
    return false; // it is not gzip
  }
}

async function isCompressed(path: string): Promise<boolean> {
  await using file = await open(path);
  const { buffer } = await file.read(new Uint8Array(2), 0, 2, 0);
  return buffer[0] === 0x1f && buffer[1] === 0x8b;
}

function tooLarge(): AppError {
  return new AppError("cli.export", "an export holds at most 1 GiB of JSON: choose a shorter time or one namespace");
}
