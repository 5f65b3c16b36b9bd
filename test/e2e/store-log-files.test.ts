// Proves data format 4 on a real member and real files: conversions that are killed or meet a full disk, space that
// comes back by itself, an erased value that is in no file, and damage that is never served.
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { globSync, mkdtempSync, readFileSync, rmSync, statfsSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { must, utf8 } from "@keelson/base";
import { erasuresPrefix, etcdserverpb } from "@keelson/wire";
import { expect, onTestFinished, test } from "vitest";
import { retried, sleep, StoreProcesses } from "./store-processes.ts";

const { KV, Maintenance } = etcdserverpb;
const mayMount = process.platform === "linux" && process.getuid?.() === 0;
const mebibyte = 1024 ** 2;
const patiently = { timeout: 60_000, interval: 20 };

async function start(flags: Readonly<Record<string, string>>) {
  const store = await StoreProcesses.start({ members: [1], flags });
  onTestFinished(() => store.stop());
  const directory = flags["data-dir"] ?? join(store.directory, "m1");
  const put = async (key: string, value: Uint8Array): Promise<number> =>
    (await retried(() => store.channel(1).unary(KV.Put, { key: utf8(key), value }))).header?.revision ?? 0;
  const spawn = (format: string): void => store.spawn(1, { flags: { "data-format": format } });
  const hashAs = async (format: string): Promise<number> => {
    if (store.runs(1)) await store.kill(1, "SIGTERM");
    spawn(format);
    await store.ready();
    return (await retried(() => store.channel(1).unary(Maintenance.HashKV, {}))).hash;
  };
  const filesWith = (text: string, pattern = "{data,data/log}/*.{mdb,dat}"): string[] =>
    globSync(`${directory}/${pattern}`).filter((path) => readFileSync(path).includes(text));
  return { store, directory, put, spawn, hashAs, filesWith };
}

test.skipIf(!mayMount)(
  "a conversion survives kills and a full disk, in both directions",
  { timeout: 400_000 },
  async () => {
    const disk = mkdtempSync(join(tmpdir(), "keelson-conversion-"));
    execFileSync("mount", ["-t", "tmpfs", "-o", "size=500m", "tmpfs", disk]);
    onTestFinished(() => {
      execFileSync("umount", ["--lazy", disk]);
      rmSync(disk, { recursive: true });
    });
    const freeBytes = (): number => statfsSync(disk).bavail * statfsSync(disk).bsize;
    const { store, directory, put, spawn, hashAs } = await start({ "data-dir": join(disk, "m1"), "data-format": "3" });
    for (let i = 0; i < 100; i++) await put(`key ${i % 70}`, randomBytes(mebibyte / 2));
    const hash = await hashAs("keep");

    for (const { from, to } of [
      { from: "3", to: "4" },
      { from: "4", to: "3" },
    ]) {
      await store.kill(1, "SIGTERM");
      for (const leftBytes of [45 * mebibyte, 5 * mebibyte]) {
        writeFileSync(join(disk, "filler"), new Uint8Array(freeBytes() - leftBytes));
        spawn(to);
        expect(await store.ended(1)).toBe(1);
        expect(store.logOf(1)).toContain(`which keeps format ${from}`);
        expect(freeBytes()).toBeGreaterThan(leftBytes - 4 * mebibyte);
        rmSync(join(disk, "filler"));
      }
      const before = freeBytes();
      for (const copiedBytes of [10 * mebibyte, 45 * mebibyte]) {
        spawn(to);
        for (let i = 0; i < 10_000 && freeBytes() > before - copiedBytes; i++) await sleep(2);
        await store.kill(1);
      }
      expect(await hashAs(to)).toBe(hash);
      expect(globSync(`${directory}/data/log/*`).length > 0).toBe(to === "4");
    }
  },
);

test("space comes back, erased values leave the files, and damage ends the member", { timeout: 300_000 }, async () => {
  const { store, put, spawn, hashAs, filesWith } = await start({ "data-format": "3" });
  await put("secret", utf8("leaked in format 3"));
  await hashAs("4");
  let revision = 0;
  for (let i = 0; i < 60; i++) revision = await put(i % 6 === 0 ? `kept ${i}` : "replaced", randomBytes(200_000));
  await store.channel(1).unary(KV.Compact, { revision });
  await expect
    .poll(async () => (await store.channel(1).unary(Maintenance.Status, {})).dbSize, patiently)
    .toBeLessThan(4_000_000);

  await put("secret", utf8("leaked in format 4"));
  await put("secret", utf8("the current value"));
  await expect.poll(() => filesWith("leaked in format 4"), patiently).not.toEqual([]);
  expect(filesWith("leaked", "wal/*")).not.toEqual([]);
  await put(`${erasuresPrefix}secret`, utf8("{}"));
  await expect.poll(() => filesWith("leaked"), patiently).toEqual([]);
  await expect.poll(() => filesWith("leaked", "wal/*"), patiently).toEqual([]);

  await put("other secret", utf8("leaked before a stop"));
  const past = { key: utf8("other secret"), revision: (await put("other secret", utf8("new"))) - 1 };
  await put(`${erasuresPrefix}other secret`, utf8("{}"));
  await expect.poll(async () => (await store.channel(1).unary(KV.Range, past)).kvs[0]?.value[0], patiently).toBe(0x7b);
  await sleep(100);
  await store.kill(1, "SIGTERM");
  expect(filesWith("leaked")).toEqual([]);

  await hashAs("keep");
  await expect.poll(() => filesWith("leaked", "wal/*"), patiently).toEqual([]);
  await store.kill(1, "SIGTERM");

  const path = must(filesWith("the current value")[0], "a file has the value");
  const bytes = readFileSync(path);
  bytes.write("T", bytes.indexOf("the current value"));
  writeFileSync(path, bytes);
  spawn("keep");
  await store.ready();
  await retried(() => store.channel(1).unary(KV.Range, { key: utf8("kept 0") }));
  await expect(store.channel(1).unary(KV.Range, { key: utf8("secret") })).rejects.toMatchObject({ status: 14 });
  expect(await store.ended(1)).toBe(1);
  expect(store.logOf(1)).toContain("has a wrong checksum");

  rmSync(path);
  spawn("keep");
  expect(await store.ended(1)).toBe(1);
  expect(store.logOf(1)).toContain("because it is missing");
});
