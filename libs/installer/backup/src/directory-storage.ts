// Backups in a directory. A file gets its name only after it is on the disk and was read back.
import { randomBytes } from "node:crypto";
import { createReadStream, rmSync, statSync } from "node:fs";
import { open, readdir, rename, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { syncDirectory } from "@keelson/adapters/directories";
import type { Chunks } from "./chunks.ts";
import { fileError } from "./errors.ts";
import type { BackupStorage } from "./storage.ts";

type Verify = Parameters<BackupStorage["write"]>[2];

const partEnding = /\.[0-9a-f]{8}\.part$/;

export function directoryStorage(directory: string): BackupStorage {
  const locate = (file: string): string => join(directory, file);
  const names = (): Promise<string[]> => explained(`list ${directory}`, () => readdir(directory));
  const remove = (file: string): Promise<void> =>
    explained(`remove ${locate(file)}`, () => rm(locate(file), { force: true }));
  async function* read(file: string): AsyncGenerator<Uint8Array> {
    try {
      yield* createReadStream(locate(file));
    } catch (error) {
      throw fileError(`read ${locate(file)}`, error);
    }
  }
  const write = (file: string, contents: Chunks | Uint8Array, verify: Verify | undefined): Promise<void> =>
    explained(`write ${locate(file)}`, async () => {
      const part = `${file}.${randomBytes(4).toString("hex")}.part`;
      const handle = await open(locate(part), "wx", 0o600);
      try {
        await writeFile(handle, contents);
        await handle.sync();
        await verify?.(read(part));
        await rename(locate(part), locate(file));
      } finally {
        await handle.close();
        rmSync(locate(part), { force: true });
      }
      // The new name must be durable before retention removes older backups.
      await syncDirectory(directory).catch((error: unknown) => {
        // Some network file systems cannot sync a directory.
        if ((error as NodeJS.ErrnoException).code !== "EINVAL") throw error;
      });
    });
  return {
    locate,
    read,
    remove,
    list: ({ prefix, after = "" } = { prefix: "" }) =>
      explained(`list ${directory}`, async () =>
        (await names()).flatMap((file) => {
          if (!file.startsWith(prefix) || file <= after) return [];
          const stats = statSync(locate(file), { throwIfNoEntry: false });
          return stats?.isFile() === true ? [{ file, bytes: stats.size }] : [];
        }),
      ),
    listUnfinished: async () =>
      (await names())
        .filter((part) => partEnding.test(part))
        .map((part) => ({ file: part.replace(partEnding, ""), discard: () => remove(part) })),
    write,
    put: (file, contents) => write(file, contents, undefined),
  };
}

async function explained<T>(action: string, run: () => Promise<T>): Promise<T> {
  try {
    return await run();
  } catch (error) {
    throw fileError(action, error);
  }
}
