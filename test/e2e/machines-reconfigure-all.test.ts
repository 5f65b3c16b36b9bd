// Proves that `keelson reconfigure --all` reaches a store-only machine, takes back a bad setting, still works after a CA
// rotation, and names a machine that does not answer.
import { readFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type LabMachine, MachineLab } from "../fixtures/machines/machine-lab.ts";
import { keelson, type Ran } from "./local-cluster.ts";

const lab = new MachineLab("127.21.44");
const [first, second, small, worker] = [
  lab.machine("cp-1"),
  lab.machine("cp-2"),
  lab.machine("store-3"),
  lab.machine("worker-4"),
];
const machines = [first, second, small, worker];
const timeout = 900_000;

beforeAll(async () => {
  const lines = await lab.init(first);
  await lab.join(second, lines.controlPlane);
  await lab.join(small, lines.controlPlane, "--store-only");
  await lab.join(worker, lines.worker);
}, timeout);
afterAll(() => lab.close(machines));

async function reconfigureAll(...flags: readonly string[]): Promise<Ran> {
  const ran = await keelson("reconfigure", "--all", "--root", first.root, "--min-ready=1s", ...flags);
  process.stdout.write(`$ keelson reconfigure --all ${flags.join(" ")}\n${ran.out}${ran.err}`);
  return ran;
}

function having(text: string): readonly string[] {
  const has = ({ root }: LabMachine): boolean =>
    readFileSync(join(root, "etc/keelson/machine.json"), "utf8").includes(text);
  return machines.filter(has).map(({ name }) => name);
}

test("a flag of the store reaches its three members, and the worker is not restarted", { timeout }, async () => {
  const flags = ["--extra-args", "store.snapshot-count=54321"];
  expect((await reconfigureAll(...flags, "--dry-run")).out).toMatch(/would restart.*store-3/);
  expect(having("54321")).toEqual([]);
  const { code, out } = await reconfigureAll(...flags);
  expect([code, out.includes("worker-4")]).toEqual([0, false]);
  expect(having("54321")).toEqual(["cp-1", "cp-2", "store-3"]);
});

test("a mistyped flag restarts nothing", { timeout }, async () => {
  expect((await reconfigureAll("--extra-args", "kubelet.max-pod=1")).err).toMatch(/max-pod.*No machine was changed/);
});

test("a setting that breaks one machine is taken back from the others", { timeout }, async () => {
  const flags = ["--extra-args", "kubelet.port=17443"];
  const squatter = createServer().listen(17_443, worker.address);
  try {
    expect((await reconfigureAll(...flags, "--ignore-preflight-errors=all", "--on-failure=pause")).err).toMatch(
      /kubelet keeps exiting.*cannot listen on .*:17443.*rollout.failed/,
    );
    expect((await keelson("status", "--data-dir", small.dataDir)).out).toMatch(
      /the change of --extra-args is unfinished.*\n.*\n +keelson reconfigure --all --rollback/,
    );
    expect(having("17443")).toEqual(["cp-1", "cp-2"]);
    expect((await reconfigureAll("--history=1h")).err).toContain("machine.unfinished");
    expect((await reconfigureAll("--rollback")).code).toBe(0);
    expect(having("17443")).toEqual([]);
  } finally {
    squatter.close();
  }
});

test("machines take orders from the new CA after a rotation", { timeout }, async () => {
  const rotated = await keelson("certs", "rotate-ca", "--root", second.root, "--token-grace=0s");
  expect(rotated.code, rotated.err).toBe(0);
  expect((await reconfigureAll("--ignore-checks=Firewall", "--dry-run")).out).toMatch(/would restart.*worker-4/);
});

test("a machine that does not answer is named, and can be skipped", { timeout }, async () => {
  lab.powerCut(worker);
  const flags = ["--ignore-checks=Firewall", "--dry-run"];
  expect((await reconfigureAll(...flags)).err).toMatch(/cannot take part[^]*worker-4: /);
  expect((await reconfigureAll(...flags, "--skip=worker-4")).code).toBe(0);
});
