// Proves that the program ends with its effective user id, on the processor here and on arm64 where that can be emulated.
import { spawnSync } from "node:child_process";
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import type { Machine } from "../../libs/installer/images/src/machine-code/elf.ts";
import { effectiveUidProgram } from "./effective-uid.ts";

const folder = mkdtempSync(join(tmpdir(), "keelson-euid-"));
chmodSync(folder, 0o755); // the program runs as another user
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const own = process.geteuid?.() ?? 0;
const uid = own === 0 ? 1000 : own;
const hasEmulator = spawnSync("qemu-aarch64-static", ["--version"]).status === 0;

function write(machine: Machine): string {
  const path = join(folder, machine);
  writeFileSync(path, effectiveUidProgram(machine), { mode: 0o755 });
  return path;
}

test("it ends with its effective user id", () => {
  expect(spawnSync(write(process.arch === "arm64" ? "arm64" : "amd64"), { uid }).status).toBe(uid % 256);
});

test.skipIf(!hasEmulator)("the arm64 program does too", () => {
  expect(spawnSync("qemu-aarch64-static", [write("arm64")], { uid }).status).toBe(uid % 256);
});
