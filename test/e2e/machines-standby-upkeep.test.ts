// Proves that a standby keeps up with changes to all machines: it gets new settings and a new CA, and takes over with both.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { outputOf } from "../fixtures/machines/lab.ts";
import { type LabMachine, MachineLab } from "../fixtures/machines/machine-lab.ts";
import { keelson, onPath } from "./local-cluster.ts";

async function type(...words: readonly string[]): Promise<string> {
  const output = outputOf(await keelson(...words), words);
  process.stdout.write(`$ keelson ${words.join(" ")}\n${output}`);
  return output;
}

function fileOn({ root }: LabMachine, path: string): string {
  return readFileSync(join(root, path), "utf8");
}

test.skipIf(!onPath("kubectl"))(
  "a standby takes over after a rollout and a CA rotation",
  { timeout: 900_000 },
  async () => {
    const lab = new MachineLab("127.9.74");
    const first = lab.machine("cp-1");
    const standby = lab.machine("standby-2");
    onTestFinished(() => lab.close([first, standby]));
    await lab.join(standby, (await lab.init(first)).controlPlane, "--standby");
    expect(await type("status", "--data-dir", standby.dataDir)).toMatch(
      /store +ready +replica[^]*lag of this standby: \d/,
    );
    expect(await type("token", "create", "--print-join-command", "--root", standby.root)).toContain(
      `join ${first.address}:6443`,
    );
    expect(JSON.parse(fileOn(standby, "etc/keelson/machine.json"))).toMatchObject({ format: 2 });

    await type(
      "reconfigure",
      "--min-ready=1s",
      "--all",
      "--root",
      first.root,
      "--extra-args",
      "apiserver.service-node-port-range=20000-20100",
    );
    await type("certs", "rotate-ca", "--root", first.root, "--token-grace=0s");
    expect(fileOn(standby, "etc/kubernetes/pki/ca.key")).toBe(fileOn(first, "etc/kubernetes/pki/ca.key"));
    outputOf(await lab.kubectl(first, "create", "configmap", "before"), []);
    const statusOfAll = (): Promise<string> => type("status", "--all", "--data-dir", first.dataDir);
    await expect.poll(statusOfAll, { timeout: 8_000, interval: 1_000 }).not.toContain("CA rotation is unfinished");
    expect(await statusOfAll()).toMatch(/standby-2 +standby .* replica /);

    lab.powerCut(first);
    await type("takeover", "--root", standby.root);
    outputOf(await lab.kubectl(standby, "create", "service", "nodeport", "web", "--tcp=80", "--node-port=20001"), []);
    expect(await type("log", "configmap/before", "--kubeconfig", standby.kubeconfig)).toMatch(/creat/i);
    expect(await type("takeover", "--root", standby.root)).toContain("this machine had already taken over");
  },
);
