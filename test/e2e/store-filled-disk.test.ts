// Proves on a real file system that a member which has filled its disk itself recovers by a delete and a compaction.
import { execFileSync } from "node:child_process";
import { randomBytes, randomUUID } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { utf8 } from "@keelson/base";
import { etcdserverpb } from "@keelson/wire";
import { expect, onTestFinished, test } from "vitest";
import { retried, StoreProcesses } from "./store-processes.ts";

const { KV, Maintenance } = etcdserverpb;
const mayMount = process.platform === "linux" && process.getuid?.() === 0;

test.skipIf(!mayMount).each([
  { mebibytes: 200, valueBytes: 900, archive: "false" },
  { mebibytes: 200, valueBytes: 900, archive: "true" },
  { mebibytes: 700, valueBytes: 900, archive: "true" },
  { mebibytes: 200, valueBytes: 50_000, archive: "false" },
  { mebibytes: 120, valueBytes: 30, archive: "false" },
])(
  "$mebibytes MiB of values of $valueBytes bytes, archive $archive",
  { timeout: 400_000 },
  async ({ mebibytes, valueBytes, archive }) => {
    const disk = mkdtempSync(join(tmpdir(), "keelson-filled-disk-"));
    execFileSync("mount", ["-t", "tmpfs", "-o", `size=${mebibytes}m`, "tmpfs", disk]);
    onTestFinished(() => {
      execFileSync("umount", ["--lazy", disk]);
      rmSync(disk, { recursive: true });
    });
    const store = await StoreProcesses.start({ members: [1], flags: { "data-dir": join(disk, "m1"), archive } });
    onTestFinished(() => store.stop());
    const channel = store.channel(1);
    const slow = { timeoutMs: 200_000 };
    const put = () => ({ requestPut: { key: utf8(`k${randomUUID()}`), value: randomBytes(valueBytes) } });
    const write = () =>
      channel.unary(KV.Txn, { success: Array.from({ length: valueBytes > 1_000 ? 5 : 100 }, put) }, slow);
    const compact = ({ header }: Pick<etcdserverpb.TxnResponse, "header">) =>
      channel.unary(KV.Compact, { revision: header?.revision ?? 0, physical: true }, slow);
    const fill = async (): Promise<void> => {
      for (let i = 0; i < 100_000; i++) await write();
    };

    await expect(fill()).rejects.toThrow("database space exceeded");
    await compact(await channel.unary(KV.DeleteRange, { key: utf8("k"), rangeEnd: utf8("l") }, slow));
    await compact(await retried(write));
    await channel.unary(Maintenance.Defragment, {}, slow);
    expect((await channel.unary(Maintenance.Status, {})).dbSize).toBeLessThan(2_000_000);
  },
);
