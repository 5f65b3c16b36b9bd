// Proves docs/cluster/new-machines.md as written: a cluster with an audit policy, an OIDC CA and encryption loses all of its
// machines, and comes back on new ones that have only the backup's location and its passphrase.
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { shellBlocks } from "../static/docs/commands.ts";
import {
  auditFile,
  auditPolicy,
  encryptionConfig,
  encryptionFile,
  readOn,
  writeOn,
} from "../fixtures/machines/flag-files.ts";
import { adminKubeconfig, Lab, outputOf } from "../fixtures/machines/lab.ts";
import { cliMain, eventually, onPath } from "./local-cluster.ts";
import { whyNoMachine } from "./offline-machine.ts";

const issuerProgram = join(import.meta.dirname, "oidc-issuer-program.ts");
const missing = whyNoMachine() ?? (onPath("kubectl") ? undefined : "needs kubectl");
const localVolume = {
  apiVersion: "v1",
  kind: "PersistentVolume",
  metadata: { name: "data" },
  spec: {
    capacity: { storage: "1Gi" },
    accessModes: ["ReadWriteOnce"],
    local: { path: "/srv/data" },
    claimRef: { namespace: "default", name: "data" },
    nodeAffinity: {
      required: {
        nodeSelectorTerms: [
          { matchExpressions: [{ key: "kubernetes.io/hostname", operator: "In", values: ["worker-1"] }] },
        ],
      },
    },
  },
};

test.skipIf(missing !== undefined)(
  `the page about a restore on new machines works (${missing ?? "skipped without root or kubectl"})`,
  async () => {
    const lab = new Lab("hollow");
    onTestFinished(() => lab.close());
    const { folder } = lab;
    mkdirSync(join(folder, "bin"));
    writeFileSync(join(folder, "bin/keelson"), `#!/bin/sh\nexec '${process.execPath}' '${cliMain}' "$@"\n`, {
      mode: 0o755,
    });
    for (const name of ["cp-1", "cp-2", "worker-1", "laptop"]) await lab.act("on", name);
    const issuer = lab.start("laptop", [process.execPath, issuerProgram, lab.address("laptop"), folder]);
    onTestFinished(async () => void (await issuer.stop()));
    const token = await eventually("the issuer", async () => readFileSync(join(folder, "token"), "utf8"), 60_000);
    const files = {
      [encryptionFile]: encryptionConfig(1),
      [auditFile]: auditPolicy("secrets"),
      "/etc/kubernetes/oidc-ca.crt": readFileSync(join(folder, "ca.crt"), "utf8"),
    };

    const joinLines = { controlPlane: "", worker: "" };
    const type = async (name: string, text: string): Promise<string> => {
      const typed = text
        .replaceAll("/mnt/backups", join(folder, "backups"))
        .replace("login.example.com", lab.address("laptop"))
        .replace(/^keelson join .* ….*/m, joinLines.controlPlane);
      const script = `set -e\nexport PATH=${folder}/bin:$PATH\ncd ${folder}\n${typed}`;
      const out = outputOf(await lab.run(name, ["bash", "-c", script]), [name, text]);
      process.stdout.write(`${name}$ ${text}${out}`);
      for (const [line] of out.matchAll(/keelson join \S+:\d+ --token.*/g))
        joinLines[line.includes("--certificate-key") ? "controlPlane" : "worker"] = line;
      return out;
    };
    const blocks = shellBlocks().filter(
      ({ place, machines }) => place.startsWith("docs/cluster/new-machines.md") && machines.length > 0,
    );
    /** Executes the page's next block, which must be the one that the test expects. */
    const next = (command: string): Promise<string> => {
      const { machines = [], text = "" } = blocks.shift() ?? {};
      expect(text).toContain(command);
      return type(machines.join(), text);
    };

    for (const [path, text] of Object.entries(files)) await writeOn(lab, "cp-1", { path, text });
    await next("keelson init");
    await Promise.all([type("cp-2", joinLines.controlPlane), type("worker-1", joinLines.worker)]);
    await lab.kubectl("cp-2", "create", "secret", "generic", "db", "--from-literal=password=swordfish");
    await lab.kubectl("cp-1", "taint", "node", "cp-1", "node-role.kubernetes.io/control-plane-");
    await lab.apply("cp-1", JSON.stringify(localVolume));
    await lab.run("cp-1", ["cp", adminKubeconfig, join(folder, "laptop.conf")]);
    await next("keelson backup continuous");
    expect(await next("keelson backup verify")).toMatch(/the 3 files that its flags name[^]*keys decrypt/);

    for (const name of ["cp-1", "cp-2", "worker-1"]) await lab.act("lose", name);
    await lab.act("on", "new-1", "11");
    await lab.act("on", "new-2", "12");
    expect(await readOn(lab, "new-1", encryptionFile)).toBeUndefined();
    const restored = await next("keelson restore");
    expect(restored).toMatch(/no longer members: cp-1, cp-2.*\n +keelson leave cp-1/);
    expect(restored).toMatch(/taint, but cp-1 had none.*\n +kubectl taint node new-1 /);
    expect(restored).toContain("default/data on worker-1");
    await next("keelson join");
    await next("keelson leave");
    expect(blocks).toEqual([]);

    expect(await lab.readyNodes("new-1")).toEqual(["new-1", "new-2"]);
    for (const name of ["new-1", "new-2"]) {
      for (const [path, text] of Object.entries(files)) expect(await readOn(lab, name, path)).toBe(text);
      const server = `--server=https://${lab.address(name)}:6443`;
      const asBefore = `kubectl --kubeconfig laptop.conf ${server}`;
      expect(atob(await type("laptop", `${asBefore} get secret db -o jsonpath={.data.password}`))).toBe("swordfish");
      const isAudited = async (): Promise<boolean> =>
        (await readOn(lab, name, "/var/lib/keelson/audit/audit.log"))?.includes("secrets/db") === true;
      await eventually(`the audit log of ${name}`, isAudited, 60_000);
      await lab.run(name, ["cp", "/etc/kubernetes/pki/ca.crt", join(folder, "cluster-ca.crt")]);
      const withToken = `kubectl --kubeconfig /dev/null --certificate-authority cluster-ca.crt ${server} --token ${token}`;
      expect(await type("laptop", `${withToken} auth whoami`)).toContain("#ada");
    }
  },
  900_000,
);
