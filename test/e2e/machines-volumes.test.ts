// Proves with real containers that a worker's volume outlives an expired certificate and a reset, and that its pod does not
// start once the data is gone.
import { X509Certificate } from "node:crypto";
import { issueCertificate } from "@keelson/pki";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { adminKubeconfig, Lab, outputOf } from "../fixtures/machines/lab.ts";
import { whyNoMachine } from "./offline-machine.ts";

const worker = "worker-1";
const patience = { timeout: 120_000, interval: 1_000 };
const database = `
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      containers: [{name: main, image: "keelson.local/web:1", volumeMounts: [{name: data, mountPath: /data}]}]
  volumeClaimTemplates:
  - metadata: {name: data}
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
`;

describe.skipIf(whyNoMachine() !== undefined)("a worker with a volume", { timeout: 300_000 }, () => {
  let lab: Lab;
  const keelson = async (name: string, ...words: string[]) => outputOf(await lab.keelson(name, ...words), words);
  const inPod = (script: string) => lab.kubectl("cp-1", "exec", "db-0", "--", "sh", "-c", script);
  const read = async (name: string, path: string) => outputOf(await lab.run(name, ["cat", path]), [path]);
  const join = async (): Promise<string> => {
    const line = await keelson("cp-1", "token", "create", "--print-join-command");
    return await keelson(worker, ...line.trim().split(" ").slice(1));
  };

  beforeAll(async () => {
    lab = new Lab();
    await lab.act("up", "1", "1");
  }, 400_000);
  afterAll(() => lab.close());

  test("a StatefulSet writes to its volume", async () => {
    await lab.apply("cp-1", database);
    await expect.poll(() => inPod("echo one | tee /data/rows"), patience).toBe("one\n");
  });

  test("join renews certificates that have expired while the worker was off", async () => {
    await lab.act("cut", worker);
    await lab.act("on", worker);
    const certificate = await read("cp-1", "/etc/kubernetes/pki/ca.crt");
    const ca = { certificate, key: await read("cp-1", "/etc/kubernetes/pki/ca.key") };
    const validity = { fromMs: Date.parse(new X509Certificate(certificate).validFrom), toMs: Date.now() - 5_000 };
    for (const usage of ["client", "server"] as const) {
      const subject = {
        commonName: `system:node:${worker}`,
        organizations: ["system:nodes"],
        usage: [usage],
        validity,
      };
      const expired = await issueCertificate(ca, subject);
      const path = `/var/lib/kubelet/pki/kubelet-${usage}-current.pem`;
      await lab.run(worker, ["tee", path], `${expired.certificate}\n${expired.key}`);
    }
    await lab.act("start", worker);
    await expect
      .poll(async () => (await lab.keelson(worker, "status")).out, patience)
      .toContain("renew it with keelson join");
    expect(await join()).toContain("has a new certificate");
    await expect.poll(() => inPod("cat /data/rows"), patience).toBe("one\n");
  });

  test("after a reset and a join, the pod has its data", async () => {
    expect(await keelson(worker, "reset")).toContain("kept the volume of claim default/data-db-0");
    await join();
    await expect.poll(() => inPod("cat /data/rows"), patience).toBe("one\n");
  });

  test("once the data is erased, the pod does not start, and why says so", async () => {
    await keelson(worker, "reset", "--delete-data");
    await join();
    const why = async () => (await lab.keelson("cp-1", "why", "statefulset/db", "--kubeconfig", adminKubeconfig)).out;
    await expect.poll(why, patience).toContain("the data of PersistentVolume");
    await expect(inPod("true")).rejects.toThrow("exit code");
  });
});
