// Proves that a cluster whose control planes were all destroyed comes back on new machines from a backup in S3 storage:
// the workers return by themselves, their containers never restart, and kubeconfig files stay valid.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { hasSeaweedFs } from "../judges/backup/seaweedfs.ts";
import { awaitAnswers, deployApplication, podsOf } from "../fixtures/machines/application.ts";
import { adminKubeconfig, Lab, outputOf } from "../fixtures/machines/lab.ts";
import { eventually } from "./local-cluster.ts";
import { whyNoMachine } from "./offline-machine.ts";

const bucketProgram = join(import.meta.dirname, "../judges/backup/main.ts");

/** Would reject every write of a restore, since nothing answers for it. */
const deadWebhook = {
  apiVersion: "admissionregistration.k8s.io/v1",
  kind: "ValidatingWebhookConfiguration",
  metadata: { name: "dead" },
  webhooks: [
    {
      name: "dead.example.com",
      admissionReviewVersions: ["v1"],
      sideEffects: "None",
      failurePolicy: "Fail",
      clientConfig: { url: "https://127.0.0.1:1/" },
      rules: [{ apiGroups: [""], apiVersions: ["v1"], resources: ["configmaps", "secrets"], operations: ["*"] }],
    },
  ],
};

describe.skipIf(whyNoMachine() !== undefined || !hasSeaweedFs())("all control planes are lost", () => {
  let lab: Lab;
  let s3: readonly string[];
  beforeAll(async () => {
    lab = new Lab();
    await lab.act("up", "3", "2");
    await lab.act("on", "storage", "30");
    lab.start("storage", [process.execPath, bucketProgram, lab.address("storage"), join(lab.folder, "s3")]);
    const { endpoint, bucket, env } = await eventually(
      "the bucket",
      async () => JSON.parse((await lab.run("storage", ["cat", join(lab.folder, "s3/bucket.json")])).out),
      150_000,
    );
    Object.assign(lab.env, env);
    writeFileSync(join(lab.folder, "passphrase"), "correct horse battery staple\n");
    s3 = [`s3://${bucket}/production`, "--s3-endpoint", endpoint];
  }, 600_000);
  afterAll(() => lab.close());

  test("a restore on new machines keeps workers, containers and kubeconfig files", async () => {
    const passphrase = ["--passphrase-file", join(lab.folder, "passphrase")];
    await deployApplication(lab, "cp-1");
    const before = await podsOf(lab, "cp-1", "web");
    const laptop = join(lab.folder, "laptop.conf");
    await lab.run("cp-1", ["cp", adminKubeconfig, laptop]);
    await lab.apply("cp-1", JSON.stringify(deadWebhook));
    outputOf(
      await lab.keelson("cp-2", "backup", "schedule", "--every=1h", "--keep=3", "--to", ...s3, ...passphrase),
      [],
    );
    const backups = async (): Promise<number> =>
      JSON.parse((await lab.keelson("storage", "backup", "list", "--json", ...s3)).out).length;
    await eventually("a scheduled backup", async () => (await backups()) === 1, 120_000);

    await lab.act("on", "cp-4", "21");
    const early = await lab.keelson("cp-4", "restore", ...s3, ...passphrase);
    expect(early).toMatchObject({ code: 1, err: expect.stringContaining("the cluster is still running at") });
    for (const name of ["cp-1", "cp-2", "cp-3"]) await lab.act("lose", name);
    writeFileSync(join(lab.folder, "wrong"), "wrong");
    const mistyped = await lab.keelson("cp-4", "restore", ...s3, "--passphrase-file", join(lab.folder, "wrong"));
    expect(mistyped).toMatchObject({ code: 1, err: expect.stringContaining("backup.wrong-passphrase") });
    expect(
      (await lab.run("cp-4", ["find", "/etc/keelson", "/etc/kubernetes", "/var/lib/keelson", "-type", "f"])).out,
    ).toBe("");

    const restored = JSON.parse(outputOf(await lab.keelson("cp-4", "restore", "--json", ...s3, ...passphrase), []));
    expect(restored.warnings).toEqual([]);
    const blocked = await lab.kubectl("cp-4", "create", "configmap", "x").catch(String);
    expect(blocked).toContain("dead.example.com");
    for (const [name, place] of [
      ["cp-5", "22"],
      ["cp-6", "23"],
    ] as const) {
      await lab.act("on", name, place);
      outputOf(await lab.keelson(name, ...restored.join.controlPlane.split(" ").slice(1)), [name]);
    }
    await lab.kubectl("cp-4", "delete", "validatingwebhookconfiguration", "dead");
    for (const name of ["cp-1", "cp-2", "cp-3"]) outputOf(await lab.keelson("cp-5", "leave", name), [name]);

    // The Ready condition of a worker is in the backup. Only a worker that has returned starts a new pod.
    await lab.kubectl("cp-6", "scale", "deployment/web", "--replicas=4");
    await lab.kubectl("cp-6", "rollout", "status", "deployment/web", "--timeout=180s");
    const names = ["cp-4", "cp-5", "cp-6", "worker-1", "worker-2"];
    expect(await lab.readyNodes("cp-6")).toEqual(names);
    await awaitAnswers(lab, "cp-6", names);
    const after = await podsOf(lab, "cp-6", "web");
    expect(after.map(({ node }) => node).toSorted()).toEqual(["worker-1", "worker-1", "worker-2", "worker-2"]);
    expect(after).toEqual(expect.arrayContaining([...before]));
    expect(before.map(({ restarts }) => restarts)).toEqual([0, 0]);
    const server = `--server=https://${lab.address("cp-5")}:6443`;
    expect(await lab.run("storage", ["kubectl", "--kubeconfig", laptop, server, "get", "nodes"])).toMatchObject({
      code: 0,
    });
    outputOf(await lab.keelson("cp-5", "backup", "schedule", "--run-now"), []);
    expect(await backups()).toBeGreaterThan(1);
  }, 1_200_000);
});
