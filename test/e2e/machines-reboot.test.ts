// Proves that one command reboots all machines in turn, its own last, each drained, and with writes possible throughout; that a
// failure stops it; and that it never takes the store's quorum. The machines share this host, so they are always given a command
// of the test's, which asks the test to cut their power and to boot them.
import { existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { adminKubeconfig, Lab, outputOf } from "../fixtures/machines/lab.ts";
import type { Ran } from "./local-cluster.ts";
import { whyNoMachine } from "./offline-machine.ts";

const controlPlanes = ["cp-1", "cp-2", "cp-3"];
const names = [...controlPlanes, "worker-1"];
const patience = { timeout: 300_000, interval: 1_000 };

describe.skipIf(whyNoMachine() !== undefined)("keelson reboot --all", { timeout: 900_000 }, () => {
  let lab: Lab;
  beforeAll(async () => {
    lab = new Lab("hollow");
    await lab.act("up", "3", "1");
    await lab.kubectl("cp-1", "taint", "node", ...controlPlanes, "node-role.kubernetes.io/control-plane-");
    await lab.kubectl("cp-1", "create", "deployment", "web", "--image=keelson.local/web:1", "--replicas=4");
    await lab.kubectl("cp-1", "create", "pdb", "web", "--selector=app=web", "--min-available=3");
  }, 600_000);
  afterAll(() => lab.close());

  async function rebootAll(name: string, ...flags: readonly string[]): Promise<Ran> {
    const ran = await lab.keelson(name, "reboot", "--all", ...flags);
    process.stdout.write(`${name}$ keelson reboot --all ${flags.join(" ")}\n${ran.out}${ran.err}`);
    return ran;
  }
  const cordoned = (by: string): Promise<string> =>
    lab.kubectl(by, "get", "nodes", "-o", "jsonpath={.items[?(@.spec.unschedulable)].metadata.name}");

  test("reboots each machine once, drained and while the others are up, and finishes after its own boot", async () => {
    const request = join(lab.folder, "reboot-me");
    const command = rebootAll("cp-2", "--min-ready=1s", `--command=printf %s $(hostname) >${request}; sleep 600`);
    const order: string[] = [];
    while (order.length < names.length) {
      await expect.poll(() => existsSync(request) && readFileSync(request, "utf8"), patience).toBeTruthy();
      const name = readFileSync(request, "utf8");
      rmSync(request);
      order.push(name);
      const by = name === "cp-1" ? "cp-3" : "cp-1";
      expect(await cordoned(by)).toBe(name);
      expect(await lab.kubectl(by, "get", "pods", `--field-selector=spec.nodeName=${name}`, "-o", "name")).toBe("");
      await lab.act("cut", name);
      const write = ["kubectl", `--kubeconfig=${adminKubeconfig}`, "label", "--overwrite", "pdb/web", `down=${name}`];
      await expect.poll(async () => (await lab.run(by, write)).code, patience).toBe(0);
      await sleep(3_000);
      expect(existsSync(request), "another machine begins").toBe(false);
      await lab.act("boot", name);
    }
    expect(order.slice(0, 2).toSorted()).toEqual(["cp-1", "cp-3"]);
    expect(order.slice(2)).toEqual(["worker-1", "cp-2"]);
    expect((await command).out).toContain("cp-2 is this machine");
    await expect.poll(() => cordoned("cp-1"), patience).toBe("");
    await expect.poll(async () => (await lab.keelson("cp-1", "status")).out, patience).not.toContain("reboot");
    expect(existsSync(request)).toBe(false);
  });

  test("stops at a command that fails, and goes on from there or is cancelled", async () => {
    const ran = join(lab.folder, "ran");
    const repaired = join(lab.folder, "repaired");
    const script = `hostname >>${ran}; [ $(hostname) != worker-1 ] || [ -e ${repaired} ]`;
    const flags = ["--min-ready=0s", "--drain=false", `--command=${script}`];
    const runs = (): readonly string[] => readFileSync(ran, "utf8").trim().split("\n").toSorted();
    expect((await rebootAll("cp-1", ...flags)).err).toMatch(/worker-1: the command exited with 1.*--cancel/);
    expect((await rebootAll("cp-1", "--command=true")).err).toContain("machine.unfinished");
    outputOf(await lab.run("cp-1", ["touch", repaired]), []);
    expect(outputOf(await rebootAll("cp-3", ...flags), flags)).toContain("is complete");
    expect(runs()).toEqual([...names, "worker-1"]);

    expect((await rebootAll("cp-1", "--skip=cp-2,cp-3", "--command=false")).code).toBe(1);
    expect(await cordoned("cp-1")).toBe("worker-1");
    outputOf(await rebootAll("cp-1", "--cancel"), ["--cancel"]);
    expect(await cordoned("cp-1")).toBe("");
  });

  test("takes no member down while another is, nor one of two", async () => {
    const ran = join(lab.folder, "must-not-exist");
    await lab.act("cut", "cp-3");
    expect((await rebootAll("cp-1", "--skip=cp-3", `--command=touch ${ran}`)).err).toContain("cp-3 is down");
    outputOf(await lab.keelson("cp-1", "leave", "cp-3"), ["leave"]);
    expect((await rebootAll("cp-1", `--command=touch ${ran}`)).err).toContain("would lose its quorum");
    expect(existsSync(ran)).toBe(false);
  });
});
