// Proves that a multi-machine cluster comes up with one command per machine, that clients do not notice the permanent
// loss of one, and that a replacement can join under the old name.
import { appendFileSync, existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { ensureShared, machineFiles } from "@keelson/machine";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { type JoinLines, type LabMachine, MachineLab } from "../fixtures/machines/machine-lab.ts";
import { SteadyWriter } from "../fixtures/machines/steady-writer.ts";
import { eventually, keelson } from "./local-cluster.ts";
import { shownSerial } from "./tls-view.ts";

describe("machines", () => {
  const lab = new MachineLab("127.9.1");
  const [m1, m2, m3, worker] = ["m1", "m2", "m3", "w4"].map((name) => lab.machine(name)) as [
    LabMachine,
    LabMachine,
    LabMachine,
    LabMachine,
  ];
  const replacement = lab.machine("m1", 5);
  const manifests = machineFiles(m3.root).clusterManifests;
  let lines: JoinLines;

  beforeAll(async () => {
    // Its CAs are old enough for the next CAs to be due.
    await ensureShared(machineFiles(m1.root), Date.now() - 7 * 365 * 86_400_000);
    mkdirSync(manifests, { recursive: true });
    const namespace = { apiVersion: "v1", kind: "Namespace", metadata: { name: "add-on" } };
    const object = { apiVersion: "v1", kind: "ConfigMap", metadata: { namespace: "add-on", name: "settings" } };
    writeFileSync(`${manifests}/a.json`, JSON.stringify(object));
    writeFileSync(`${manifests}/b.json`, JSON.stringify(namespace));
    lines = await lab.init(m1);
    // All of them join at the same time.
    await Promise.all([
      lab.join(m2, lines.controlPlane),
      lab.join(m3, lines.controlPlane),
      lab.join(worker, lines.worker),
    ]);
  }, 240_000);

  afterAll(() => lab.close([m1, m2, m3, worker, replacement]));

  const readyNodes = async (by: LabMachine): Promise<readonly string[]> => {
    const { out } = await lab.kubectl(by, "get", "nodes", "--no-headers");
    return out.split("\n").flatMap((line) => (/^\S+ +Ready /.test(line) ? (line.split(" ")[0] ?? "") : []));
  };

  test("every machine is a node, and three are members of the store", async () => {
    await eventually("ready nodes", async () => (await readyNodes(m3)).join(" ") === "m1 m2 m3 w4");
    const members = await keelson("etcdctl", "--data-dir", m2.dataDir, "member", "list");
    expect(members.out.match(/started/g)).toHaveLength(3);
  });

  test("a control plane applies its manifests, with the file as the reason", async () => {
    await eventually(
      "the object",
      async () => (await lab.kubectl(m1, "get", "cm/settings", "-n", "add-on")).code === 0,
    );
    const why = await keelson("why", "configmap/settings", "-n", "add-on", "--kubeconfig", m1.kubeconfig);
    expect(why.out).toContain(`manifest ${manifests}/a.json on m3`);
  });

  test("the components are shown in kube-system, with their logs", async () => {
    const list = ["get", "pods", "-n", "kube-system", "--no-headers"];
    await eventually("ready pods", async () =>
      /^etcd-m2 +1\/1 +Running[^]*^kubelet-w4 +1\/1/m.test((await lab.kubectl(m1, ...list)).out),
    );
    const logs = await lab.kubectl(m1, "logs", "-n", "kube-system", "kube-scheduler-m2");
    expect(logs.out).toContain('"service":"keelson-scheduler"');
    const writer = setInterval(() => appendFileSync(`${m2.dataDir}/logs/scheduler.log`, "new\n"), 200);
    const follow = ["logs", "-n", "kube-system", "kube-scheduler-m2", "--follow", "--tail=0", "--limit-bytes=8"];
    const followed = await lab.kubectl(m1, ...follow).finally(() => clearInterval(writer));
    expect(followed.out).toHaveLength(8);
  });

  test("every machine learns all API servers, although a node may not list pods", async () => {
    const wanted = [m1, m2, m3].map(({ address }) => `${address}:6443`).join();
    const learned = ({ dataDir }: LabMachine): string =>
      JSON.parse(readFileSync(`${dataDir}/data/api-servers.json`, "utf8"))
        .toSorted()
        .join();
    await eventually("all API servers", () => Promise.resolve([m1, worker].every((one) => learned(one) === wanted)));
    const asNode = { ...worker, kubeconfig: machineFiles(worker.root).kubeconfig("kubelet") };
    expect((await lab.kubectl(asNode, "get", "pods", "--all-namespaces")).err).toContain("Forbidden");
  });

  test("all machines learn the same next CAs", async () => {
    const trusted = (machine: LabMachine, name: string): string =>
      readFileSync(machineFiles(machine.root).pki(name), "utf8");
    const count = (text: string): number => text.match(/BEGIN CERTIFICATE/g)?.length ?? 0;
    const known = (): string => {
      const ofApi = [m1, m2, m3, worker].map((machine) => trusted(machine, "ca.crt"));
      const ofStore = [m1, m2, m3].map((machine) => trusted(machine, "etcd/ca.crt"));
      return [ofApi, ofStore].map((texts) => `${texts.map(count).join(" ")}, ${new Set(texts).size} kind`).join("; ");
    };
    const wanted = "2 2 2 2, 1 kind; 2 2 2, 1 kind";
    await eventually("the next CAs on every machine", () => Promise.resolve(known() === wanted), 90_000).catch(
      () => undefined,
    );
    expect(known()).toBe(wanted);
    await lab.kubectl(m1, "create", "namespace", "late");
    await eventually("both CAs for pods", async () => {
      const map = await lab.kubectl(m1, "get", "configmap", "kube-root-ca.crt", "-n", "late", "-o", "yaml");
      return count(map.out) === 2;
    });
  });

  test("certificates are renewed while people write", async () => {
    const writer = new SteadyWriter(m2.kubeconfig);
    await eventually("first writes", () => Promise.resolve(writer.count > 50));
    const servers = [`https://${m2.address}:6443`, `https://${m2.address}:2379`];
    const before = await Promise.all(servers.map(shownSerial));
    const renewed = await keelson("certs", "renew", "all", "--root", m2.root);
    expect(renewed).toMatchObject({ code: 0, err: "" });
    expect(renewed.out).toContain("certificate for serving the Kubernetes API renewed\n");
    await eventually("new certificates", async () => {
      const now = await Promise.all(servers.map(shownSerial));
      return now.every((serial, i) => serial !== before[i]);
    });
    const { count } = writer;
    await eventually("further writes", () => Promise.resolve(writer.count > count + 100));
    expect(await writer.stop()).toMatchObject({ lost: [], errors: [] });
    const ofWorker = await keelson("certs", "check-expiration", "--root", worker.root);
    expect(ofWorker.out).toMatch(/^kubelet\.conf .* UTC .* no$/m);
  });

  const storedLog = async (by: LabMachine): Promise<string> =>
    (await keelson("logs", "--kubeconfig", by.kubeconfig, "--grep=^from")).out.split("\n").sort().join();
  const bothLines = ",on-m1/on-m1 from m1,on-w4/on-w4 from w4";

  test("the logs of all machines can be read on any control plane", async () => {
    for (const nodeName of ["m1", "w4"]) {
      const placed = ["--restart=Never", `--overrides=${JSON.stringify({ apiVersion: "v1", spec: { nodeName } })}`];
      await lab.kubectl(m2, "run", `on-${nodeName}`, "--image=busybox", ...placed, "--", "echo", "from", nodeName);
    }
    for (const by of [m2, m3]) await expect.poll(() => storedLog(by), { timeout: 60_000 }).toBe(bothLines);
  });

  test("a machine is lost for good, and another one takes its place", async () => {
    const writer = new SteadyWriter(m2.kubeconfig);
    await eventually("first writes", () => Promise.resolve(writer.count > 50));
    lab.powerCut(m1);
    const before = writer.count;
    await eventually("writes after the loss", () => Promise.resolve(writer.count > before + 100));
    await lab.join(replacement, lines.controlPlane.replace(m1.address, m2.address));
    const written = await writer.stop();
    expect(written).toMatchObject({ lost: [], errors: [] });
    const members = await keelson("etcdctl", "--data-dir", m2.dataDir, "member", "list");
    expect(members.out).toContain(replacement.address);
    expect(members.out).not.toContain(`${m1.address}:`);
    expect(members.out.match(/started/g)).toHaveLength(3);
    await expect.poll(() => storedLog(replacement), { timeout: 60_000 }).toBe(bothLines);
  });

  test("a machine that is reset leaves nothing behind but its manifests, here and there", async () => {
    const ran = await keelson("reset", "--root", m3.root);
    expect(ran).toMatchObject({ code: 0, err: "" });
    expect(existsSync(m3.dataDir)).toBe(false);
    expect(readdirSync(`${manifests}/..`)).toEqual(["manifests"]);
    const members = await keelson("etcdctl", "--data-dir", m2.dataDir, "member", "list");
    expect(members.out).not.toContain(m3.address);
    expect((await lab.kubectl(m2, "get", "nodes", "-o", "name")).out).not.toContain("m3");
  });
});
