// Proves that a machine whose /var/lib/keelson was erased comes back with no command, whether it was off or running; that a disk
// which is not mounted is waited for; and that a lone control plane never starts as a new, empty cluster.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { ClusterStatus } from "@keelson/machine";
import { afterAll, beforeAll, describe, expect, onTestFailed, onTestFinished, test } from "vitest";
import { awaitAnswers, deployApplication, podsOf } from "../fixtures/machines/application.ts";
import { Lab, outputOf } from "../fixtures/machines/lab.ts";
import { type LabMachine, MachineLab } from "../fixtures/machines/machine-lab.ts";
import { eventually, keelson, onPath, runCommand } from "./local-cluster.ts";
import { whyNoMachine } from "./offline-machine.ts";

const names = ["cp-1", "cp-2", "cp-3", "worker-1"];
const storeFolder = "/var/lib/keelson/data/store";
const limitMs = 150_000;
const patience = { timeout: limitMs, interval: 1_000 };

describe.skipIf(whyNoMachine() !== undefined)("three control planes and a worker", { timeout: 600_000 }, () => {
  let lab: Lab;
  beforeAll(async () => {
    lab = new Lab();
    await lab.act("up", "3", "1");
    await deployApplication(lab, "cp-1");
  }, 600_000);
  afterAll(() => lab.close());

  const shell = async (name: string, script: string): Promise<string> =>
    outputOf(await lab.run(name, ["sh", "-ec", script]), [script]);
  const memberIdOf = async (name: string): Promise<string | undefined> =>
    /"memberId":\s*"(\w+)"/.exec((await lab.run(name, ["sh", "-c", `cat ${storeFolder}/*.json`])).out)?.[1];

  async function awaitWhole(): Promise<void> {
    const summary = async (): Promise<readonly string[]> => {
      const { machines } = JSON.parse((await lab.keelson("cp-3", "status", "--all", "--json")).out) as ClusterStatus;
      return machines.filter((one) => one.report === "current" && one.notReady.length === 0).map(({ name }) => name);
    };
    await expect.poll(summary, patience).toEqual(names);
    await expect
      .poll(async () => (await lab.keelson("cp-3", "status", "--all")).out, patience)
      .toMatch(/has quorum \(2 of 3 needed\), 3 up/);
    await awaitAnswers(lab, "cp-3", names);
  }

  async function expectRepaired(name: string, damage: () => Promise<unknown>): Promise<void> {
    const before = await memberIdOf(name);
    const marker = `before-${before}`;
    await lab.kubectl("cp-3", "create", "configmap", marker);
    onTestFailed(
      async () => void process.stdout.write(await shell(name, "tail -n 30 /var/lib/keelson/logs/s[tu]*.log")),
    );
    const startedMs = performance.now();
    await damage();
    await expect.poll(async () => (await memberIdOf(name)) ?? before, patience).not.toBe(before);
    await lab.awaitProcesses(name);
    process.stdout.write(`${name} is ready after ${Math.round((performance.now() - startedMs) / 1_000)} s\n`);
    await awaitWhole();
    await lab.kubectl(name, `--server=https://${lab.address(name)}:6443`, "get", "configmap", marker);
  }

  test("the first control plane is erased while it runs, with the flags of keelson init", async () => {
    await expectRepaired("cp-1", () => lab.act("wipe", "cp-1"));
    await expect.poll(() => shell("cp-1", "ls /var/lib/keelson/backups"), patience).toContain("-scheduled.enc");
  });

  test("a control plane is erased while it is off", async () => {
    await expectRepaired("cp-2", async () => {
      for (const action of ["cut", "wipe", "boot"]) await lab.act(action, "cp-2");
    });
  });

  test("a worker is erased while it runs, and no container of before runs beside its replacement", async () => {
    const before = await podsOf(lab, "cp-3", "web");
    const ids = before.map(({ containerId }) => containerId.replace("containerd://", ""));
    const running = async (): Promise<readonly string[]> => {
      const { out } = await runCommand("sh", ["-c", "cat /proc/[0-9]*/cgroup"]);
      return ids.filter((id) => out.includes(id));
    };
    expect(await running()).toHaveLength(2);
    await lab.act("wipe", "worker-1");
    const isReplaced = async (): Promise<boolean> =>
      (await podsOf(lab, "cp-3", "web")).every(
        ({ containerId }) => containerId !== "" && !ids.some((id) => containerId.endsWith(id)),
      );
    await eventually("new containers", isReplaced, limitMs);
    expect(await running()).toEqual([]);
    await awaitWhole();
  });

  test("a disk that is not mounted is waited for, and its member goes on as it was", async () => {
    const before = await memberIdOf("cp-2");
    const disk = join(lab.folder, "disk");
    const mount = `mount --bind ${disk} ${storeFolder}`;
    await lab.act("cut", "cp-2");
    await lab.act("on", "cp-2");
    await shell("cp-2", `mv ${storeFolder} ${disk}; mkdir ${storeFolder}; ${mount}`);
    await lab.act("start", "cp-2");
    await lab.awaitProcesses("cp-2");

    for (const action of ["cut", "boot"]) await lab.act(action, "cp-2");
    const message = `nothing is mounted at ${storeFolder}`;
    await expect.poll(() => shell("cp-2", "cat /var/lib/keelson/logs/supervisor.log"), patience).toContain(message);
    await sleep(5_000);
    const { out, err } = await lab.keelson("cp-2", "status");
    expect(out + err).toContain(message);
    expect(await shell("cp-2", `ls -A ${storeFolder}`)).toBe("");

    await shell("cp-2", mount);
    await lab.awaitProcesses("cp-2");
    await awaitWhole();
    expect(await memberIdOf("cp-2")).toBe(before);
  });
});

test.skipIf(!onPath("kubectl"))(
  "a store-only machine and a standby return in their roles",
  { timeout: 600_000 },
  async () => {
    const lab = new MachineLab("127.9.132");
    const machines = ["cp-1", "cp-2", "third-3", "standby-4"].map((name) => lab.machine(name));
    const [first, second, third, standby] = machines as [LabMachine, LabMachine, LabMachine, LabMachine];
    onTestFinished(() => lab.close(machines));
    const { controlPlane } = await lab.init(first);
    await lab.join(second, controlPlane);
    const place = ["--root", third.root, "--apiserver-advertise-address", third.address, "--node-name", third.name];
    outputOf(await keelson(...controlPlane.split(" ").slice(1), ...place, "--store-only"), []);
    await lab.join(standby, controlPlane, "--standby");
    const status = async (): Promise<string> => (await keelson("status", "--kubeconfig", first.kubeconfig)).out;

    lab.powerCut(third, standby);
    await expect.poll(status, patience).toMatch(/down: third-3/);
    for (const machine of [third, standby]) {
      await runCommand("rm", ["-rf", machine.dataDir]);
      lab.boot(machine);
    }
    const own = async (): Promise<string> => (await keelson("status", "--data-dir", standby.dataDir)).out;
    await expect.poll(own, patience).toMatch(/store +ready +replica/);
    await expect.poll(status, patience).toMatch(/third-3 +store .* follower +all ready[^]*\(2 of 3 needed\), 3 up/);
    expect((await status()).match(/^third-3 /gm)).toHaveLength(1);
  },
);

describe.skipIf(!onPath("kubectl"))("a lone control plane waits for a backup", { timeout: 600_000 }, () => {
  async function expectRestoreAfter(erase: (lab: MachineLab, only: LabMachine) => Promise<unknown>): Promise<void> {
    const lab = new MachineLab("127.9.131");
    const only = lab.machine("cp-1");
    onTestFinished(() => lab.close([only]));
    await lab.init(only);
    outputOf(await lab.kubectl(only, "create", "configmap", "kept"), []);
    const backup = join(only.root, "backup.enc");
    outputOf(await keelson("backup", backup, "--data-dir", only.dataDir), []);

    await erase(lab, only);
    const status = async (): Promise<string> => (await keelson("status", "--data-dir", only.dataDir)).out;
    await expect.poll(status, patience).toMatch(/knows no other member[^]*keelson restore FILE/);
    await sleep(5_000);
    // The member has made no identity, WAL or database.
    const files = await runCommand("find", [join(only.dataDir, "data/store"), "-type", "f", "-printf", "%P\\n"]);
    expect(["", ".gitignore", "lock", "damage.json"]).toEqual(expect.arrayContaining(files.out.split("\n")));

    outputOf(await keelson("restore", backup, "--root", only.root), []);
    outputOf(await lab.kubectl(only, "get", "configmap", "kept"), []);
  }

  // The member still has the flags that have created the cluster, and restarts itself with them.
  test("if its store is erased while it runs", () =>
    expectRestoreAfter((_, only) => runCommand("rm", ["-rf", join(only.dataDir, "data/store")])));

  test("if it is erased while it is off", () =>
    expectRestoreAfter(async (lab, only) => {
      lab.powerCut(only);
      await runCommand("rm", ["-rf", only.dataDir]);
      lab.boot(only);
      const settings = (): string => readFileSync(join(only.root, "etc/keelson/machine.json"), "utf8");
      await expect.poll(settings, patience).toContain('"state": "existing"');
    }));
});
