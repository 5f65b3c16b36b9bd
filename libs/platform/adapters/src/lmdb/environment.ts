// Opens an lmdb environment and its named trees, with binary keys and values. Rows are only written through them.
import { rmSync } from "node:fs";
import { join } from "node:path";
import type { Database, open as openLmdb, RootDatabase } from "lmdb";
import { messageOf } from "@keelson/base";
import { requireAddon } from "../node/addons.ts";
import { mapBytesInitial, reasonLimitMs, tablesMax } from "./limits.ts";

export type Root = RootDatabase<Uint8Array, Uint8Array>;
export type Tree = Database<Uint8Array, Uint8Array>;

/**
 * Without this, after a crash lmdb trusts unsynced pages as long as the machine has not rebooted, but a detached volume
 * or a disk snapshot does not have them. The Raft log is replayed anyway. The option is missing from lmdb-js's types.
 */
const safeRestore: object = { safeRestore: true };

export function openRoot(directory: string): Root {
  const { open } = requireAddon("lmdb") as { readonly open: typeof openLmdb };
  const root = open<Uint8Array, Uint8Array>({
    path: directory,
    maxDbs: tablesMax,
    mapSize: mapBytesInitial,
    encoding: "binary",
    keyEncoding: "binary",
    cache: false,
    ...safeRestore,
  });
  // lmdb keeps its mutexes in this file, which stays mapped. No other process shares them, and whatever changed them on the
  // disk could make a commit wait for ever.
  if (process.platform === "linux") rmSync(join(directory, "lock.mdb"), { force: true });
  return root;
}

export function openTree(root: Root, name: string): Tree {
  return root.openDB<Uint8Array, Uint8Array>({ name, encoding: "binary", keyEncoding: "binary", cache: false });
}

/** The size of the committed database: its file up to the last page, without the reserve (file-reserve.ts). */
export function databaseBytes(root: Root): number {
  const { lastPageNumber, pageSize } = root.getStats() as { lastPageNumber: number; pageSize: number };
  return (lastPageNumber + 1) * pageSize;
}

/** That of the system where the database was created: 4 KiB on x86, and up to 64 KiB on arm64. */
export function pageBytesOf(root: Root): number {
  return (root.getStats() as { pageSize: number }).pageSize;
}

/** lmdb's error says only that a commit failed; the cause arrives a moment later in an attached promise. */
export async function reasonOf(error: unknown): Promise<string> {
  const { commitError } = error as { readonly commitError?: Promise<never> };
  const fallback = new Promise<string>((resolve) => setTimeout(resolve, reasonLimitMs, messageOf(error)));
  return await Promise.race([fallback, ...(commitError === undefined ? [] : [commitError.catch(messageOf)])]);
}
