// Proves on a real directory when files appear and disappear, and that a commit whose files do not fit changes nothing.
import { mkdtempSync, readdirSync, readFileSync, rmSync, truncateSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { must, text, utf8 } from "@keelson/base";
import { expect, onTestFinished, test, vi } from "vitest";
import { mapFile, mappedFileBytes } from "../node/map-file.ts";
import { openLmdbStorage } from "./lmdb-storage.ts";
import { LogDirectory } from "./log-directory.ts";

function temporary(): string {
  const path = mkdtempSync(join(tmpdir(), "keelson-log-"));
  onTestFinished(() => rmSync(path, { recursive: true }));
  return path;
}

async function withFile(map = mapFile) {
  const path = temporary();
  const files = new LogDirectory({ path, map, freeDiskBytes: () => Infinity, onFailure: () => expect.unreachable() });
  onTestFinished(() => files.close());
  const commit = async (flushed: Promise<void> = Promise.resolve()): Promise<void> => {
    const changes = files.changes();
    expect(await files.sync(changes)).toBe(true);
    files.committed(changes, flushed);
  };
  files.create("one", [utf8("abc"), utf8("def")]);
  await commit();
  return { path, files, commit, file: must(files.open("one"), "it was created") };
}

test.each([
  { how: "a mapping", map: mapFile, mapped: 6 },
  { how: "system calls", map: () => undefined, mapped: 0 },
])("a file is read through $how", async ({ map, mapped }) => {
  const before = mappedFileBytes();
  const { file } = await withFile(map);
  expect([text(file.read(2, 3)), file.readU32(1), mappedFileBytes() - before]).toEqual(["cde", 0x65_64_63_62, mapped]);
});

test("a truncated file is not mapped", async () => {
  const { path, file } = await withFile();
  truncateSync(join(path, "one"), 0);
  expect(() => file.read(0, 6)).toThrow("it is truncated");
});

test("a removed file stays until its commit is synced", async () => {
  const { path, files, commit } = await withFile();
  const flushed = Promise.withResolvers<void>();
  files.remove("one");
  await commit(flushed.promise);
  await new Promise((resolve) => setTimeout(resolve, 30));
  expect(readdirSync(path)).toEqual(["one"]);
  flushed.resolve();
  await files.idle();
  expect(readdirSync(path)).toEqual([]);
});

test.each([false, true])(
  "a held file stays readable, and is then unlinked unless created again (%s)",
  async (isCreatedAgain) => {
    const { path, files, commit, file } = await withFile();
    const release = files.hold();
    files.remove("one");
    await commit();
    await files.idle();
    expect(text(file.read(0, 6))).toBe("abcdef");
    if (isCreatedAgain) files.create("one", [utf8("abcdef")]);
    release();
    await files.idle();
    expect(readdirSync(path)).toEqual(isCreatedAgain ? ["one"] : []);
  },
);

test("rows are not committed before their files, and none is lost while those do not fit", async () => {
  const directory = temporary();
  const storage = openLmdbStorage({ directory });
  const table = storage.table("rows");
  const isStored = (row: string): boolean => readFileSync(join(directory, "data.mdb")).includes(row);
  storage.write(() => [storage.files?.create("one", [utf8("value")]), table.put(utf8("a"), utf8("first row"))]);
  const sync = vi.spyOn(storage.files as LogDirectory, "sync").mockImplementation(async () => {
    storage.write(() => table.put(utf8("b"), utf8("second row")));
    return false;
  });
  await expect(storage.flush()).rejects.toMatchObject({ code: "disk.full" });
  expect([isStored("first row"), table.get(utf8("a"))]).toEqual([false, utf8("first row")]);
  sync.mockRestore();
  await storage.close();
  expect([isStored("first row"), isStored("second row"), readdirSync(join(directory, "log"))]).toEqual([
    true,
    true,
    ["one"],
  ]);

  rmSync(join(directory, "data.mdb"));
  expect(() => openLmdbStorage({ directory })).toThrow("it is missing");
});
