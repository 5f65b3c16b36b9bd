// Proves when a machine counts as rebooted for a rollout. No test here asks for a real reboot.
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { machineFiles, type MachineFiles } from "../files.ts";
import { bootMarker, reboot, rebootedFor, requireRebootable } from "./reboot.ts";

function machine(): MachineFiles {
  const root = mkdtempSync(join(tmpdir(), "keelson-reboot-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  return machineFiles(root);
}

test("a machine that shares its host is not rebooted", () => {
  expect(() => requireRebootable(machine())).toThrow("--command");
});

test("a command counts once it has succeeded, or the machine has booted", async () => {
  const files = machine();
  const end = join(files.root, "end");
  const running = reboot(files, "one", `for i in $(seq 200); do [ -e ${end} ] && exit; sleep 0.05; done; exit 1`);
  expect(existsSync(bootMarker(files))).toBe(true);
  expect(rebootedFor(files)).toBeUndefined();
  rmSync(bootMarker(files));
  expect(rebootedFor(files)).toBe("one");
  writeFileSync(end, "");
  await running;
  await reboot(files, "two", "true");
  expect(rebootedFor(files)).toBe("two");
});

test("a boot after a command that failed does not count", async () => {
  const files = machine();
  await expect(reboot(files, "one", "exit 3")).rejects.toThrow("exited with 3");
  rmSync(bootMarker(files));
  expect(rebootedFor(files)).toBeUndefined();
});
