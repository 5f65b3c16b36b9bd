// Proves that a continuous backup to S3 outlives the machine that ships it, and that a new machine is restored from it to
// a tag, with the cluster's keys and the history before the tag.
import { join } from "node:path";
import type { ClusterReport } from "@keelson/supervisor";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { hasSeaweedFs } from "../judges/backup/seaweedfs.ts";
import { adminKubeconfig, Lab, outputOf } from "../fixtures/machines/lab.ts";
import { eventually } from "./local-cluster.ts";
import { whyNoMachine } from "./offline-machine.ts";

const bucketProgram = join(import.meta.dirname, "../judges/backup/main.ts");
const asAdmin = `--kubeconfig=${adminKubeconfig}`;
const controlPlanes = ["cp-1", "cp-2", "cp-3"];

describe.skipIf(whyNoMachine() !== undefined || !hasSeaweedFs())("a continuous backup of machines", () => {
  let lab: Lab;
  let s3: readonly string[];
  const keelson = async (name: string, ...words: readonly string[]): Promise<string> =>
    outputOf(await lab.keelson(name, ...words), words);
  const setColor = (name: string, color: string): Promise<void> =>
    lab.apply(
      name,
      JSON.stringify({ apiVersion: "v1", kind: "ConfigMap", metadata: { name: "theme" }, data: { color } }),
    );

  async function storeLeader(): Promise<string | false> {
    for (const name of controlPlanes) {
      const { processes } = JSON.parse((await lab.keelson(name, "status", "--json")).out) as ClusterReport;
      if (processes.some(({ kind, role }) => kind === "store" && role === "leader")) return name;
    }
    return false;
  }

  beforeAll(async () => {
    lab = new Lab();
    await lab.act("up", "3", "0");
    await lab.act("on", "storage", "30");
    lab.start("storage", [process.execPath, bucketProgram, lab.address("storage"), join(lab.folder, "s3")]);
    const { endpoint, bucket, env } = await eventually(
      "the bucket",
      async () => JSON.parse((await lab.run("storage", ["cat", join(lab.folder, "s3/bucket.json")])).out),
      150_000,
    );
    Object.assign(lab.env, env, { KEELSON_BACKUP_PASSPHRASE: "correct horse battery staple" });
    s3 = [`s3://${bucket}/production`, "--s3-endpoint", endpoint];
  }, 600_000);
  afterAll(() => lab.close());

  test("goes on after the loss of the leader's machine, and restores a new one to a tag", async () => {
    const laptop = join(lab.folder, "laptop.conf");
    await lab.run("cp-1", ["cp", adminKubeconfig, laptop]);
    expect(await keelson("cp-2", "backup", "continuous", "--to", ...s3)).toContain("timeline 1");
    const leader = await eventually("a leader", storeLeader, 60_000);
    const [survivor = "", ...others] = controlPlanes.filter((name) => name !== leader);
    await setColor(leader, "red");
    await lab.act("lose", leader);
    await eventually("a write", () => setColor(survivor, "green").then(() => true), 120_000);
    await keelson(survivor, "tag", "good", asAdmin);
    await setColor(survivor, "blue");
    const isTagShipped = async (): Promise<boolean> =>
      (await keelson("storage", "backup", "verify", ...s3)).includes("tag good");
    await eventually("the tag in the backup", isTagShipped, 120_000);
    for (const name of [survivor, ...others]) await lab.act("lose", name);

    await lab.act("on", "cp-4", "21");
    expect(await keelson("cp-4", "restore", ...s3, "--to", "good")).toContain("with the history from");
    const asBefore = ["kubectl", "--kubeconfig", laptop, `--server=https://${lab.address("cp-4")}:6443`];
    const color = await lab.run("storage", [...asBefore, "get", "configmap/theme", "-o", "jsonpath={.data.color}"]);
    expect(color.out).toBe("green");
    const hasNewTimeline = async (): Promise<boolean> =>
      /timeline 2.*\n +revision/.test(await keelson("cp-4", "backup", "continuous"));
    await eventually("the second timeline", hasNewTimeline, 120_000);
    const status = async (): Promise<string> => (await lab.keelson("cp-4", "status")).out;
    await eventually(
      "the backup's check",
      async () => /continuous backup to .*: checked/.test(await status()),
      120_000,
    );
    expect(await status()).not.toMatch(/warning: .*continuous backup/);
    expect(await keelson("cp-4", "log", "configmap/theme", "--patch", asAdmin)).toMatch(/red[^]*green|green[^]*red/);
  }, 1_200_000);
});
