// Proves on real processes that lifecycle commands which are mistyped, rejected or interrupted change nothing, and that
// control planes from before a restore stop. `test/sim/lifecycle` interrupts the same plans at every step.
import { spawn } from "node:child_process";
import { existsSync, readFileSync, statSync, truncateSync } from "node:fs";
import { join } from "node:path";
import { loadSettings, machineFiles } from "@keelson/machine";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { type JoinLines, type LabMachine, MachineLab, placeFlags } from "../fixtures/machines/machine-lab.ts";
import { cliMain, eventually, keelson, type Ran, runCommand } from "./local-cluster.ts";

describe("lifecycle commands", { timeout: 400_000 }, () => {
  const lab = new MachineLab("127.9.7");
  const all = ["m1", "m2", "m3", "w4", "m5"].map((name) => lab.machine(name));
  const [m1, m2, m3, worker, spare] = all as [LabMachine, LabMachine, LabMachine, LabMachine, LabMachine];
  let lines: JoinLines;

  const on = (machine: LabMachine, ...words: string[]): Promise<Ran> => keelson(...words, "--root", machine.root);
  const joinSpare = (line: string, ...flags: string[]): Promise<Ran> =>
    keelson(...line.split(" ").slice(1), ...placeFlags(spare), ...flags);
  const failure = (text: string): object => ({ code: 1, err: expect.stringContaining(text) });
  const nodes = async (by: LabMachine): Promise<string> =>
    (await lab.kubectl(by, "get", "nodes", "-o", "jsonpath={.items[*].metadata.name}")).out;
  const members = async (by: LabMachine): Promise<number> =>
    (await keelson("etcdctl", "--data-dir", by.dataDir, "member", "list")).out.trim().split("\n").length;
  const secretsOn = async ({ root }: LabMachine): Promise<string> =>
    (await runCommand("find", [root, "-name", "*.key", "-o", "-name", "*.conf", "-o", "-name", "machine.json"])).out;
  const status = async (machine: LabMachine): Promise<string> =>
    (await keelson("status", "--data-dir", machine.dataDir)).out;

  beforeAll(async () => {
    lines = await lab.init(m1);
    await Promise.all([lab.join(m2, lines.controlPlane), lab.join(worker, lines.worker)]);
  }, 400_000);
  afterAll(() => lab.close(all));

  test("an interrupted join goes on when it is typed again", async () => {
    const words = [cliMain, ...lines.controlPlane.split(" ").slice(1), ...placeFlags(m3)];
    const first = spawn(process.execPath, words, { stdio: "ignore" });
    await eventually(
      "the new member",
      () => Promise.resolve(existsSync(join(m3.dataDir, "data/store/identity.json"))),
      120_000,
    );
    first.kill("SIGKILL");
    lab.powerCut(m3);
    await lab.join(m3, lines.controlPlane);
    expect(await members(m1)).toBe(3);
    expect(loadSettings(machineFiles(m3.root).settings).operation).toBeUndefined();
  });

  test("a join that is rejected or fails leaves nothing behind", async () => {
    expect(await joinSpare(lines.controlPlane, "--node-name=m1")).toMatchObject(failure("m1 is running at"));
    expect(await joinSpare(lines.worker, "--node-name=w4")).toMatchObject(failure("w4 is Ready at"));
    const expired = (await on(m1, "token", "create", "--ttl=1s", "--print-join-command")).out.trim();
    expect(await joinSpare(lines.worker.replace(/--token \w+/, "--token zzzzzz"))).toMatchObject(
      failure("has expired"),
    );
    await eventually("the token's end", async () =>
      /has expired/.test((await joinSpare(expired, "--node-name=w4")).err),
    );
    const wrongKey = lines.controlPlane.replace(/\w{8}$/, "00000000");
    expect(await joinSpare(wrongKey)).toMatchObject(failure("machine.bad-key"));
    const mistyped = await joinSpare(lines.worker, "--extra-args=kubelet.no-such-flag=1");
    expect(mistyped.err).toMatch(/no-such-flag.*Nothing was changed/);
    const broken = await joinSpare(lines.worker, "--extra-args=kubelet.client-ca-file=/missing");
    expect(broken).toMatchObject(failure("kubelet keeps exiting"));
    expect(broken.err).toContain("as it was before");
    expect(await secretsOn(spare)).toBe("");
    expect([await members(m1), await nodes(m1)]).toEqual([3, "m1 m2 m3 w4"]);
  });

  test("a control plane whose kubelet fails never gets a vote", async () => {
    const promotions = async (): Promise<number> => {
      const pages = [m1, m2, m3].map(async ({ address }) => (await fetch(`http://${address}:2381/metrics`)).text());
      const counts = (await Promise.all(pages)).map((text) => /^\w+_promote_successes\w* (\d+)/m.exec(text)?.[1] ?? 0);
      return counts.reduce<number>((sum, count) => sum + Number(count), 0);
    };
    const before = await promotions();
    expect(before).toBeGreaterThan(0);
    const broken = await joinSpare(lines.controlPlane, "--extra-args=kubelet.client-ca-file=/missing");
    expect(broken).toMatchObject(failure("kubelet keeps exiting"));
    expect(broken.err).toContain("as it was before");
    expect([await members(m1), await promotions()]).toEqual([3, before]);
  });

  test("settings change after init, and bad ones are taken back", async () => {
    const good = ["--apiserver-cert-extra-sans=api.example.com", "--extra-args=kubelet.max-pods=42"];
    expect(await on(m2, "reconfigure", ...good)).toMatchObject({ code: 0, err: "" });
    const names = await runCommand("openssl", [
      "x509",
      "-noout",
      "-text",
      "-in",
      machineFiles(m2.root).pki("apiserver.crt"),
    ]);
    expect(names.out).toContain("DNS:api.example.com");
    const capacity = () => lab.kubectl(m1, "get", "node/m2", "-o", "jsonpath={.status.capacity.pods}");
    await eventually("the new capacity", async () => (await capacity()).out === "42");
    const settings = readFileSync(machineFiles(m2.root).settings, "utf8");
    const mistyped = await on(m2, "reconfigure", "--extra-args=apiserver.no-such-flag=1");
    expect([mistyped.out, mistyped.err]).toEqual(["", expect.stringContaining("no-such-flag")]);
    expect(await on(m2, "reconfigure", "--extra-args=kubelet.client-ca-file=/missing")).toMatchObject(
      failure("as it was before"),
    );
    expect(readFileSync(machineFiles(m2.root).settings, "utf8")).toBe(settings);
    expect(await status(m2)).toMatch(/^apiserver +ready/m);
  });

  test("commands that would hurt the cluster are rejected, and change nothing", async () => {
    expect(await on(m2, "leave", "typo")).toMatchObject(failure("there is no machine typo"));
    expect(await on(m1, "restore", "--force-new-cluster")).toMatchObject(failure("the cluster is still running at"));
    lab.powerCut(m1);
    expect(await on(m3, "reset")).toMatchObject(failure("would lose its quorum"));
    expect(await on(m3, "upgrade")).toMatchObject(failure("m1 is down"));
    expect([await members(m2), await nodes(m3)]).toEqual([3, "m1 m2 m3 w4"]);
  });

  test.each(["a backup", "its own data"])(
    "after m2 was restored from %s, the old control planes stop",
    async (source) => {
      const backup = join(m2.root, "backup");
      expect(await keelson("backup", backup, "--data-dir", m2.dataDir)).toMatchObject({ code: 0 });
      await runCommand("cp", [backup, `${backup}.damaged`]);
      truncateSync(`${backup}.damaged`, statSync(backup).size - 100);
      lab.powerCut(m1, m3);
      expect(await on(m2, "restore", `${backup}.damaged`)).toMatchObject(failure("backup.damaged"));
      const restored = await on(m2, "restore", "--json", source === "a backup" ? backup : "--force-new-cluster");
      expect(restored).toMatchObject({ code: 0, err: "" });
      expect(await on(m1, "upgrade")).toMatchObject(failure("restored on another machine"));
      expect(await status(m1), "its agent was not started").not.toMatch(/restored on another machine/);
      // In the second case, m1 is reset without ever having been started.
      const booted = source === "a backup" ? [m1, m3] : [m3];
      for (const machine of booted) lab.boot(machine);
      for (const machine of booted) {
        await eventually("a stop", async () => /restored on another machine/.test(await status(machine)), 60_000);
        expect(await status(machine)).not.toMatch(/ready|starting/);
      }
      expect(await members(m2)).toBe(1);
      for (const machine of [m1, m3]) {
        const reset = await on(machine, "reset");
        expect(reset).toMatchObject({ code: 0 });
        const kept = /from before the restore in (.*)/.exec(reset.out)?.[1] ?? "";
        expect(await keelson("backup", "verify", kept, "--data-dir", m2.dataDir)).toMatchObject({ code: 0 });
        await lab.join(machine, JSON.parse(restored.out).join.controlPlane);
      }
      expect(await members(m1)).toBe(3);
      lab.powerCut(m3);
      expect(await on(m3, "upgrade")).toMatchObject({ code: 0, out: expect.not.stringContaining("not known") });
      const pod = `pod-${source.length}`;
      await lab.kubectl(m3, "run", pod, "--image=web");
      expect(await lab.kubectl(m3, "wait", `pod/${pod}`, "--for=condition=Ready", "--timeout=90s")).toMatchObject({
        code: 0,
      });
    },
  );
});
