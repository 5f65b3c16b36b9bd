// Proves on a real disk that modes are exact, that symlinks are followed only on request, and that a pinned path cannot
// be made to escape its directory.
import { execFileSync } from "node:child_process";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { text, utf8 } from "@keelson/base";
import { createNodeFileTree } from "./file-tree.ts";

const files = createNodeFileTree();
const isRoot = process.getuid?.() === 0;
const isLinux = process.platform === "linux";
let root = "";

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "keelson-files-"));
});
afterEach(() => rmSync(root, { recursive: true, force: true }));

test("files and directories have exactly the mode that was asked for", async () => {
  await files.makeDirectory(`${root}/d`, 0o1777);
  await files.write(`${root}/d/f`, utf8("one"), 0o666);
  expect(await files.look(`${root}/d`)).toMatchObject({ kind: "directory", mode: 0o1777 });
  expect(await files.look(`${root}/d/f`)).toMatchObject({ kind: "file", mode: 0o666, sizeBytes: 3 });
  await files.write(`${root}/d/f`, utf8("two!"), 0o400);
  expect(await files.look(`${root}/d/f`)).toMatchObject({ mode: 0o400, sizeBytes: 4 });
  expect(text(await files.read(`${root}/d/f`, { lastBytes: 2 }))).toBe("o!");
});

test("a link at the end of a path is seen, not followed", async () => {
  writeFileSync(`${root}/secret`, "untouched", { mode: 0o600 });
  await files.link(`${root}/link`, "secret");
  expect(await files.look(`${root}/link`)).toMatchObject({ kind: "link" });
  expect(await files.look(`${root}/link`, { follow: true })).toMatchObject({ kind: "file" });
  await expect(files.read(`${root}/link`)).rejects.toMatchObject({ code: "files.failed" });
  await expect(files.write(`${root}/link`, utf8("x"), 0o777)).rejects.toMatchObject({ code: "files.failed" });
  await files.change(`${root}/link`, { mode: 0o777 });
  expect(await files.look(`${root}/secret`)).toMatchObject({ mode: 0o600 });
  expect(readFileSync(`${root}/secret`, "utf8")).toBe("untouched");
});

test("removing a directory leaves alone what its links lead to", async () => {
  mkdirSync(`${root}/outside`);
  writeFileSync(`${root}/outside/kept`, "");
  mkdirSync(`${root}/pod/inner`, { recursive: true });
  symlinkSync(`${root}/outside`, `${root}/pod/inner/way-out`);
  await files.remove(`${root}/pod`);
  await files.remove(`${root}/pod`); // nothing there: nothing to do
  expect([existsSync(`${root}/pod`), existsSync(`${root}/outside/kept`)]).toEqual([false, true]);
});

test.skipIf(!isRoot)("owners are set, also of links", async () => {
  await files.write(`${root}/f`, utf8(""), 0o600);
  await files.link(`${root}/l`, "f");
  await files.change(`${root}/f`, { uid: 1000, gid: 2000, mode: 0o2640 });
  await files.change(`${root}/l`, { gid: 3000 });
  expect(await files.look(`${root}/f`)).toMatchObject({ uid: 1000, gid: 2000, mode: 0o2640 });
  expect(await files.look(`${root}/l`)).toMatchObject({ uid: 0, gid: 3000 });
});

test.skipIf(!isLinux)("a pinned path stays what it was when its names change", async () => {
  const pinned = await files.pin(root, "a/b", { makeMode: 0o750 });
  renameSync(`${root}/a/b`, `${root}/moved`);
  symlinkSync("/etc", `${root}/a/b`);
  writeFileSync(`${pinned.path}/inside`, "");
  expect(existsSync(`${root}/moved/inside`)).toBe(true);
  expect(pinned.facts).toMatchObject({ kind: "directory", mode: 0o750 });
  await pinned.release();
});

test.skipIf(!isLinux)("links are followed inside the root and refused when they leave it", async () => {
  mkdirSync(`${root}/v/real`, { recursive: true });
  writeFileSync(`${root}/v/real/file`, "");
  symlinkSync("real", `${root}/v/alias`);
  symlinkSync(root, `${root}/v/up`);
  symlinkSync("/etc", `${root}/v/etc`);
  const pinned = await files.pin(`${root}/v`, "alias/file");
  expect(pinned.facts.kind).toBe("file");
  await pinned.release();
  for (const path of ["up", "etc/passwd", "up/other/../v", "../v/real"])
    await expect(files.pin(`${root}/v`, path)).rejects.toMatchObject({ code: "files.outside" });
  await expect(files.pin(`${root}/v`, "etc/made", { makeMode: 0o755 })).rejects.toMatchObject({
    code: "files.outside",
  });
  expect(existsSync("/etc/made")).toBe(false);
  await expect(files.pin(`${root}/v`, "missing")).rejects.toMatchObject({ code: "files.not-found" });
});

test.skipIf(!isLinux)("names that are not UTF-8 are listed, changed and removed", async () => {
  const directory = Buffer.concat([Buffer.from(`${root}/v/é`), Buffer.of(0xff)]);
  mkdirSync(`${root}/v`);
  mkdirSync(directory);
  writeFileSync(Buffer.concat([directory, Buffer.from("/caf\xe9", "latin1")]), "x", { mode: 0o600 });
  const [outer] = await files.list(`${root}/v`);
  const [inner] = await files.list(`${root}/v/${outer}`);
  await files.change(`${root}/v/${outer}/${inner}`, { mode: 0o660 });
  expect(await files.look(`${root}/v/${outer}/${inner}`)).toMatchObject({ mode: 0o660, sizeBytes: 1 });
  await files.remove(`${root}/v`);
  expect(existsSync(`${root}/v`)).toBe(false);
});

test.skipIf(!isLinux)("a tree whose paths are longer than PATH_MAX is removed", async () => {
  const name = "d".repeat(200);
  mkdirSync(`${root}/v`);
  writeFileSync(`${root}/v/leaf`, "x");
  // No call could name its end, so the tree grows at its root.
  for (let depth = 0; depth < 60; depth++) {
    mkdirSync(`${root}/next`);
    renameSync(`${root}/v`, `${root}/next/${name}`);
    renameSync(`${root}/next`, `${root}/v`);
  }
  expect(await files.look(`${root}/v${`/${name}`.repeat(30)}`)).toBeUndefined();
  await files.remove(`${root}/v`);
  expect(existsSync(`${root}/v`)).toBe(false);
});

test.skipIf(!isLinux || !isRoot)("nothing is deleted through a bind mount of the same disk", async () => {
  for (const name of ["data", "pod/volume"]) mkdirSync(`${root}/${name}`, { recursive: true });
  writeFileSync(`${root}/data/rows`, "1");
  execFileSync("mount", ["--bind", `${root}/data`, `${root}/pod/volume`]);
  try {
    for (const path of ["pod", "pod/volume"])
      await expect(files.remove(`${root}/${path}`)).rejects.toMatchObject({ code: "files.busy" });
  } finally {
    execFileSync("umount", [`${root}/pod/volume`]);
  }
  expect(readFileSync(`${root}/data/rows`, "utf8")).toBe("1");
});

test.skipIf(!isLinux)(
  "a child process pins a path by the same rules, and is given up at the timeout",
  { timeout: 60_000 },
  async () => {
    await files.makeDirectory(`${root}/volume`, 0o751);
    symlinkSync(root, `${root}/volume/out`);
    const options = { makeMode: "inherit", timeoutMs: 30_000 } as const;
    const pinned = await files.pin(`${root}/volume`, "a/b", options);
    expect(pinned.path).not.toContain(`/${process.pid}/`);
    expect(pinned.facts).toMatchObject({ kind: "directory", mode: 0o751 });
    writeFileSync(`${pinned.path}/file`, "x");
    await pinned.release();
    expect([existsSync(pinned.path), existsSync(`${root}/volume/a/b/file`)]).toEqual([false, true]);
    await expect(files.pin(`${root}/volume`, "out/new", options)).rejects.toMatchObject({ code: "files.outside" });
    await expect(files.pin(`${root}/volume`, "a", { timeoutMs: 0 })).rejects.toMatchObject({ code: "program.timeout" });
  },
);
