// Proves that a reset erases the data of volumes, or a store that may be the last, only when it is asked to.
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { defaultBackupDirectory } from "../backup/default-schedule.ts";
import { type MachineFiles, machineFiles } from "../files.ts";
import { resetMachine } from "./leave-cluster.ts";

const volume = "local-volumes/pvc-1_shop_data-db-0";
const beforeLastCopy = (): Promise<void> => Promise.reject(new Error("not confirmed"));

function machineWith(paths: readonly string[], linked?: string): MachineFiles {
  const files = machineFiles(mkdtempSync(join(tmpdir(), "keelson-reset-")));
  onTestFinished(() => rmSync(files.root, { recursive: true, force: true }));
  if (linked !== undefined) {
    const link = join(files.kubelet, linked);
    for (const folder of [dirname(link), join(files.root, "disk")]) mkdirSync(folder, { recursive: true });
    symlinkSync(join(files.root, "disk"), link);
  }
  for (const path of paths.map((one) => join(files.kubelet, one))) {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, "1");
  }
  return files;
}

test.each([
  ["a directory", undefined],
  ["a link to another disk", "local-volumes"],
  ["below a link to another disk", "."],
])("a forced reset keeps and names the volumes, and a flag erases them: their folder is %s", async (_, linked) => {
  const files = machineWith([`${volume}/rows`, "local-volumes/.deleted/5_pvc-2/rows", "pki/key"], linked);
  const said: string[] = [];
  await resetMachine(files, (text) => said.push(text), { isForced: true, beforeLastCopy });
  expect(readdirSync(files.kubelet)).toEqual(["local-volumes"]);
  expect(readdirSync(join(files.kubelet, "local-volumes"))).toHaveLength(1);
  expect(readdirSync(join(files.kubelet, volume))).toEqual(["rows"]);
  expect(said).toContain(`kept the volume of claim shop/data-db-0 in ${join(files.kubelet, volume)}`);

  await resetMachine(files, (text) => said.push(text), { deletesData: true, beforeLastCopy });
  expect(readdirSync(files.root, { recursive: true }).join()).not.toContain("pvc-");
  expect(said.at(-1)).toContain("deleted the volume of claim shop/data-db-0");
});

test("a machine without volumes keeps nothing", async () => {
  const files = machineWith(["local-volumes/.deleted/5_pvc-2/rows", "pki/key"]);
  await resetMachine(files, () => undefined, { beforeLastCopy });
  expect(existsSync(files.kubelet)).toBe(false);
});

test("a forced reset with unreadable settings asks before it erases a store", async () => {
  const files = machineWith([]);
  for (const folder of [dirname(files.settings), files.layout.data("store")]) mkdirSync(folder, { recursive: true });
  writeFileSync(files.settings, "{");
  await expect(resetMachine(files, () => undefined, { isForced: true, beforeLastCopy })).rejects.toThrow(
    "not confirmed",
  );
  expect([files.settings, files.layout.data("store")].every((path) => existsSync(path))).toBe(true);
});

test.for([undefined, "{"])(
  "a machine in no cluster asks once before it erases backups: settings %s",
  async (settings) => {
    const files = machineWith([]);
    const backup = join(defaultBackupDirectory(files), "brought-here.enc");
    for (const path of [backup, files.settings]) mkdirSync(dirname(path), { recursive: true });
    writeFileSync(backup, "1");
    if (settings !== undefined) writeFileSync(files.settings, settings);
    const reset = (ask: () => Promise<void>) =>
      resetMachine(files, () => undefined, { isForced: true, beforeLastCopy: ask });
    await expect(reset(beforeLastCopy)).rejects.toThrow("not confirmed");
    expect(existsSync(backup)).toBe(true);

    let questions = 0;
    await reset(() => Promise.resolve(void questions++));
    expect([questions, existsSync(backup)]).toEqual([1, false]);
  },
);
