// Proves that on machines `keelson forget` removes the copy that a rollout has left, names the default backups, and leaves
// the value in no file.
import { existsSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { outputOf } from "../fixtures/machines/lab.ts";
import { MachineLab } from "../fixtures/machines/machine-lab.ts";
import { searchFiles } from "../judges/secrets/search-files.ts";
import { eventually, keelson, type Ran } from "./local-cluster.ts";

const lab = new MachineLab("127.9.97");
const [cp1, cp2] = [lab.machine("cp-1"), lab.machine("cp-2")];
const value = "Zq7xK2mWv9RtLp4cB5nY";

const succeed = async (running: Promise<Ran>): Promise<string> => outputOf(await running, []);
const forget = (...words: string[]): Promise<string> =>
  succeed(keelson("forget", "configmap/db", "--kubeconfig", join(cp1.root, "etc/kubernetes/admin.conf"), ...words));

afterAll(() => lab.close([cp1, cp2]));

test("forget on one control plane reaches the files of both", { timeout: 600_000 }, async () => {
  await lab.join(cp2, (await lab.init(cp1)).controlPlane);
  await succeed(lab.kubectl(cp1, "create", "configmap", "db", `--from-literal=password=${value}`));
  await succeed(keelson("backup", "schedule", "--run-now", "--data-dir", cp2.dataDir));
  const copy = join(cp2.dataDir, "before-rollout.db");
  await succeed(keelson("backup", copy, "--plain", "--data-dir", cp2.dataDir));
  await succeed(lab.kubectl(cp1, "delete", "configmap", "db"));
  await eventually("the inventory of cp-2", async () => (await forget("--dry-run")).includes(`${copy} on cp-2`));
  for (const { root } of [cp1, cp2]) expect(searchFiles([root], [value])).not.toEqual([]);

  expect(await forget("--yes")).toMatch(
    /^erased:[^]*These backups may still have[^]*backups\/keelson-\S+\.enc on cp-2/,
  );
  expect(existsSync(copy)).toBe(false);
  for (const { root } of [cp1, cp2]) expect(searchFiles([root], [value])).toEqual([]);
});
