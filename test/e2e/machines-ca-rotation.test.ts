// Proves on three control planes and two workers that credentials can be revoked one by one, and that `keelson certs rotate-ca`
// replaces every key while a client writes: it names a lost machine, continues on another control plane, and ends with the old
// certificates and tokens rejected.
import { copyFileSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseKubeconfig } from "@keelson/control";
import { machineFiles } from "@keelson/machine";
import { certificatesIn, componentUsers, isSignedBy, issueCertificate, renderKubeconfig } from "@keelson/pki";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { readCa, sharedFiles } from "../../libs/installer/machine/src/pki/shared-keys.ts";
import { readKubeletPair } from "../../libs/installer/machine/src/pki/worker-certificates.ts";
import { type LabMachine, MachineLab } from "../fixtures/machines/machine-lab.ts";
import { SteadyWriter } from "../fixtures/machines/steady-writer.ts";
import { eventually, keelson, type Ran, runCommand } from "./local-cluster.ts";

const read = (path: string): string => readFileSync(path, "utf8");
const configOf = (path: string) => parseKubeconfig(read(path), read);
const kubectl = (kubeconfig: string, ...words: readonly string[]): Promise<Ran> =>
  runCommand("kubectl", ["--kubeconfig", kubeconfig, ...words]);

describe("credentials of a cluster on several machines", () => {
  const lab = new MachineLab("127.9.7");
  const [m1, m2, m3] = [lab.machine("m1"), lab.machine("m2"), lab.machine("m3")];
  const [worker, lost] = [lab.machine("w4"), lab.machine("w5")];
  const pki = (machine: LabMachine, name: string): string => read(machineFiles(machine.root).pki(name));

  const save = (name: string, text: string): string => {
    writeFileSync(join(m1.root, name), text);
    return join(m1.root, name);
  };
  const create = async (name: string, ...flags: readonly string[]): Promise<string> => {
    const ran = await keelson("kubeconfig", "create", name, "--root", m1.root, ...flags);
    expect(ran.code, ran.err).toBe(0);
    return ran.out;
  };
  const errorOf = async (kubeconfig: string): Promise<string> => (await kubectl(kubeconfig, "get", "namespaces")).err;

  const firstErrors: string[] = [];

  beforeAll(async () => {
    const lines = await lab.init(m1);
    firstErrors.push(await errorOf(m1.kubeconfig));
    await Promise.all([
      ...[m2, m3].map(async (machine) => {
        await lab.join(machine, lines.controlPlane);
        firstErrors.push(await errorOf(machine.kubeconfig));
      }),
      ...[worker, lost].map((machine) => lab.join(machine, lines.worker)),
    ]);
  }, 300_000);

  afterAll(() => lab.close([m1, m2, m3, worker, lost]));

  test("admin.conf works as soon as init or join has returned", () => {
    expect(firstErrors).toEqual(["", "", ""]);
  });

  test("a revoked kubeconfig stays useless when its name is issued again", async () => {
    const first = save("ada-1", await create("ada", "--role=view", "--ttl=1h"));
    expect(await errorOf(first)).toBe("");
    expect((await kubectl(first, "get", "secrets")).err).toContain("Forbidden");
    expect((await keelson("kubeconfig", "list", "--root", m2.root)).out).toMatch(/^ada +view +\d{4}-/m);
    expect((await keelson("kubeconfig", "create", "ada", "--role=view", "--root", m1.root)).err).toContain("is in use");
    expect((await keelson("kubeconfig", "revoke", "ada", "--root", m2.root)).code).toBe(0);
    expect(await errorOf(first)).toMatch(/Unauthorized|logged in/);
    expect(await errorOf(save("ada-2", await create("ada", "--role=view")))).toBe("");
    expect(await errorOf(first)).toMatch(/Unauthorized|logged in/);
    expect((await keelson("kubeconfig", "revoke", "nobody", "--root", m1.root)).code).toBe(1);
  });

  test("a leaked admin.conf is revoked from another machine, and replaced", async () => {
    const leaked = save("leaked.conf", read(m2.kubeconfig));
    expect((await keelson("kubeconfig", "revoke", "admin.conf@m2", "--root", m1.root)).code).toBe(0);
    expect(await errorOf(leaked)).toContain("Forbidden");
    await eventually("a new admin.conf", () => Promise.resolve(read(m2.kubeconfig) !== read(leaked)));
    expect([await errorOf(m2.kubeconfig), await errorOf(m1.kubeconfig)]).toEqual(["", ""]);
    expect(await errorOf(leaked)).toContain("Forbidden");
  });

  test("the admin.conf of an earlier release is replaced by one that works at once", async () => {
    const files = machineFiles(m3.root);
    const pair = await issueCertificate(readCa(files, "cluster"), {
      ...componentUsers.admin,
      usage: ["client"],
    });
    const { servers } = configOf(m3.kubeconfig);
    const old = renderKubeconfig({ user: "kubernetes-admin", servers, ca: pki(m3, "ca.crt"), ...pair });
    writeFileSync(m3.kubeconfig, old);
    rmSync(files.kubeconfig("super-admin"));
    await eventually("a new admin.conf", () => Promise.resolve(read(m3.kubeconfig) !== old));
    const { out } = await kubectl(m3.kubeconfig, "auth", "can-i", "*", "*");
    expect(out.trim()).toBe("yes");
  });

  test("all CAs and keys are rotated while a client writes", async () => {
    const before = sharedFiles.map((name) => pki(m1, name));
    const oldCa = save("old-ca.crt", pki(m1, "ca.crt"));
    const oldAdmin = join(m1.root, "old-super-admin.conf");
    copyFileSync(machineFiles(m1.root).kubeconfig("super-admin"), oldAdmin);
    const oldToken = save("old-token.conf", await create("before", "--role=cluster-admin"));
    const hadServingCertificate = readKubeletPair(machineFiles(worker.root), "kubelet-server") !== undefined;
    const backups = ["backup", "schedule", "--data-dir", m3.dataDir];
    expect(await keelson(...backups, "--every=24h", "--to", join(m3.root, "backups"))).toMatchObject({ code: 0 });
    const first = new SteadyWriter(m2.kubeconfig);
    lab.powerCut(lost);

    const stuck = await keelson("certs", "rotate-ca", "--root", m1.root, "--timeout=20s");
    expect([stuck.code, stuck.err]).toEqual([1, expect.stringContaining("waiting for w5")]);
    expect(sharedFiles.map((name) => pki(m1, name))).toEqual(before);

    const rotating = keelson("certs", "rotate-ca", "--root", m2.root, "--skip=w5", "--token-grace=0");
    // The writer changes to the new admin.conf while both CAs are trusted, as a program that reloads its kubeconfig does.
    const isReissued = (): boolean => !isSignedBy(configOf(m2.kubeconfig).certificate ?? "", read(oldCa));
    const reissued = eventually("a certificate of the new CA", () => Promise.resolve(isReissued()), 180_000);
    expect(await Promise.race([reissued, rotating])).toBe(true);
    const second = new SteadyWriter(m2.kubeconfig);
    const state = await kubectl(m2.kubeconfig, "get", "configmaps,secrets,nodes", "-n", "kube-system", "-o", "json");
    expect(state.out).toContain("envelopes");
    expect(state.out).not.toContain("PRIVATE KEY");
    expect(await first.stop()).toMatchObject({ lost: [], errors: [] });
    const rotated = await rotating;
    expect(rotated, rotated.out).toMatchObject({ code: 0, err: "" });
    expect(rotated.out).toContain("continuing the unfinished rotation");
    expect(await second.stop()).toMatchObject({ lost: [], errors: [] });

    for (const [i, name] of sharedFiles.entries()) {
      expect(pki(m1, name), name).not.toContain(before[i]?.trim());
      expect([pki(m2, name), pki(m3, name)], name).toEqual([pki(m1, name), pki(m1, name)]);
    }
    expect(await keelson(...backups, "--run-now")).toMatchObject({ code: 0 });
    const newCa = pki(worker, "ca.crt");
    expect(certificatesIn(newCa)).toEqual([pki(m1, "ca.crt")]);
    expect(isSignedBy(configOf(machineFiles(worker.root).kubeconfig("kubelet")).certificate ?? "", newCa)).toBe(true);
    const serving = readKubeletPair(machineFiles(worker.root), "kubelet-server");
    expect(serving !== undefined && isSignedBy(serving, newCa)).toBe(hadServingCertificate);
    // These two know only the old CA. They can still verify the server, which rejects them.
    expect(await errorOf(oldAdmin)).toMatch(/Unauthorized|logged in|Forbidden.*anonymous/);
    expect(await errorOf(oldToken)).toMatch(/Unauthorized|logged in/);
    expect((await kubectl(m3.kubeconfig, "get", "secrets", "-n", "kube-system")).out).not.toContain("bootstrap-token");
    expect(await errorOf(save("after.conf", await create("after", "--role=view")))).toBe("");
    expect(await kubectl(m3.kubeconfig, "get", "--raw", "/api/v1/nodes/m1/proxy/healthz")).toMatchObject({ code: 0 });
    expect((await kubectl(m3.kubeconfig, "get", "node", "w4")).out).toMatch(/^w4 +Ready /m);
  }, 480_000);
});
