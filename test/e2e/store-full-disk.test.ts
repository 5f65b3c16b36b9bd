// Proves on a real file system that a member whose disk fills raises NOSPACE, serves reads and deletes, also after a
// restart, and accepts writes again when there is space, with every acknowledged write kept.
import { execFileSync, spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { utf8 } from "@keelson/base";
import { etcdserverpb } from "@keelson/wire";
import { expect, onTestFinished, test } from "vitest";
import { retried, sleep, StoreProcesses } from "./store-processes.ts";

const { KV, Maintenance } = etcdserverpb;
const mayMount = process.platform === "linux" && process.getuid?.() === 0;

test.skipIf(!mayMount)("a full disk stops only writes that add data", { timeout: 120_000 }, async () => {
  const disk = mkdtempSync(join(tmpdir(), "keelson-full-disk-"));
  execFileSync("mount", ["-t", "tmpfs", "-o", "size=64m", "tmpfs", disk]);
  onTestFinished(() => {
    execFileSync("umount", ["--lazy", disk]);
    rmSync(disk, { recursive: true });
  });
  const store = await StoreProcesses.start({ members: [1], flags: { "data-dir": join(disk, "m1") } });
  onTestFinished(() => store.stop());
  const put = (key: string) => store.channel(1).unary(KV.Put, { key: utf8(key), value: new Uint8Array(50_000) });
  const remove = (key: string) => store.channel(1).unary(KV.DeleteRange, { key: utf8(key) });
  const all = { key: utf8("k"), rangeEnd: utf8("l"), countOnly: true };
  const count = async () => Number((await retried(() => store.channel(1).unary(KV.Range, all))).count);
  const errors = async () => (await store.channel(1).unary(Maintenance.Status, {})).errors.join();

  for (let i = 0; i < 20; i++) await put(`k${i}`);
  spawnSync("dd", ["if=/dev/zero", `of=${join(disk, "filler")}`, "bs=64k"]);
  while (!(await errors()).includes("the disk is full")) await sleep(50);
  expect(await errors()).toContain("alarm:NOSPACE");
  await expect(put("k-refused")).rejects.toThrow("database space exceeded");
  await expect(store.channel(1).unary(Maintenance.Defragment, {})).rejects.toThrow(/the disk (is full|has no space)/);
  await remove("k0");
  expect(await count()).toBe(19);

  expect(await store.kill(1, "SIGTERM")).toBe(0);
  store.spawn(1);
  await store.ready();
  expect(await count()).toBe(19);
  expect(await errors()).toContain("alarm:NOSPACE");

  rmSync(join(disk, "filler"));
  await retried(() => put("k-later"));
  expect(await errors()).toBe("");
  expect(await count()).toBe(20);
});
