// Proves on real files that the rollback of a restore leaves the store that the machine had, or none.
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { MachineSettings } from "@keelson/lifecycle";
import { expect, onTestFinished, test } from "vitest";
import { machineFiles, type MachineFiles } from "../files.ts";
import { activateStagedStore, rollBack, stagedStore, writeCheckpoint } from "./checkpoint.ts";

const previous = { format: 1, name: "cp-1", role: "control-plane" } as MachineSettings;

function newMachine(): MachineFiles {
  const files = machineFiles(mkdtempSync(join(tmpdir(), "keelson-checkpoint-")));
  onTestFinished(() => rmSync(files.root, { recursive: true }));
  mkdirSync(join(files.settings, ".."), { recursive: true });
  return files;
}

function writeStore(folder: string, file: string): void {
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, file), "");
}

async function restoreAndRollBack(files: MachineFiles): Promise<void> {
  writeStore(stagedStore(files), "restored");
  writeCheckpoint(files, "before");
  activateStagedStore(files, "before");
  expect(readdirSync(files.layout.data("store"))).toEqual(["restored"]);
  await rollBack(files, { kind: "restore", run: "nothing", checkpoint: "before", previous }, () => undefined);
}

test("a control plane gets its own store back", async () => {
  const files = newMachine();
  writeStore(files.layout.data("store"), "own");
  await restoreAndRollBack(files);
  expect(readdirSync(files.layout.data("store"))).toEqual(["own"]);
});

test("a joining control plane that had no store does not keep the restored one", async () => {
  const files = newMachine();
  await restoreAndRollBack(files);
  expect(existsSync(files.layout.data("store"))).toBe(false);
});
