// Proves that two control planes and a store-only machine lose no acknowledged write and keep working while any one of them is
// killed, that leadership returns to a control plane, and that the third stays small. It also takes the third through status,
// reconfigure, a CA rotation, a restore and a reset. It prints the machine's memory.
import { spawn } from "node:child_process";
import { copyFileSync, existsSync, globSync, mkdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { must } from "@keelson/base";
import { type ClusterStatus, machineFiles } from "@keelson/machine";
import { certificatesIn, isSignedBy } from "@keelson/pki";
import { askControl, type ClusterReport, layoutOf, ownModulesFlag, type ProcessReport } from "@keelson/supervisor";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { type LabMachine, MachineLab, placeFlags, processesOn } from "../fixtures/machines/machine-lab.ts";
import { SteadyWriter } from "../fixtures/machines/steady-writer.ts";
import { cliMain, eventually, keelson, type Ran, runCommand } from "./local-cluster.ts";

const memberKills = 100;
/** With a control plane's member behind, so that only the third can win the election. */
const doubleKills = 5;
const memoryMbMax = 200;
const limitMs = 180_000;

const lab = new MachineLab("127.9.61");
const [cp1, cp2, third] = [lab.machine("cp-1"), lab.machine("cp-2"), lab.machine("third-3")];
const servers = [cp1, cp2];
const machines = [...servers, third];
/** The third runs a copy of Node.js, so that its PSS includes all of the program's pages, as on a machine of its own. */
const ownNode = join(dirname(third.root), "node");

const onThird = (...words: readonly string[]): Promise<Ran> => runCommand(ownNode, [ownModulesFlag, cliMain, ...words]);
const pki = ({ root }: LabMachine, name: string): string => readFileSync(machineFiles(root).pki(name), "utf8");
const say = (text: string): void => void process.stdout.write(`${text}\n`);

describe("two control planes and a store-only machine", { timeout: 30 * 60_000 }, () => {
  beforeAll(async () => {
    mkdirSync(dirname(ownNode), { recursive: true });
    copyFileSync(process.execPath, ownNode);
    const { controlPlane } = await lab.init(cp1);
    await lab.join(cp2, controlPlane);
    await joinThird(controlPlane);
  }, 600_000);

  afterAll(() => lab.close(machines));

  test("the third votes, runs nothing else, has only its own keys, and shows in the status", async () => {
    await shows(
      /^third-3 +store +127.9.61.3 +\S+ +None +follower +all ready\n\nstore: has quorum \(2 of 3 needed\), 3 up/m,
    );
    expect((await processesOf(third)).map(({ name }) => name)).toEqual(["store"]);
    expect((await lab.kubectl(cp1, "get", "nodes", "-o", "name")).out).toBe("node/cp-1\nnode/cp-2\n");
    const secrets = globSync("**/*.{key,seed,conf}", { cwd: join(third.root, "etc") }).toSorted();
    expect(secrets).toEqual(["healthcheck-client", "peer", "server"].map((name) => `kubernetes/pki/etcd/${name}.key`));
    const own = await onThird("status", "--data-dir", third.dataDir);
    expect(own, own.out).toMatchObject({ code: 0, out: expect.not.stringContaining("warning") as unknown });
    expect((await onThird("certs", "check-expiration", "--root", third.root)).out).toMatch(/^etcd-peer .* 364d /m);
  });

  test("the third stays small, idle and under writes", async () => {
    await sleep(20_000);
    const idle = memoryOf(third);
    const writers = servers.map(({ kubeconfig }) => new SteadyWriter(kubeconfig));
    let peak = idle;
    for (let second = 0; second < 60; second++, await sleep(1_000)) {
      const now = memoryOf(third);
      if (now.pssMb > peak.pssMb) peak = now;
    }
    const written = await Promise.all(writers.map((writer) => writer.stop()));
    const count = written.reduce((sum, { acknowledged }) => sum + acknowledged, 0);
    say(`memory of the third, idle: ${JSON.stringify(idle)}; peak during ${count} writes: ${JSON.stringify(peak)}`);
    expect(peak.pssMb).toBeLessThan(memoryMbMax);
  });

  test("no acknowledged write is lost while the members are killed in turn", async () => {
    const writers = servers.map(({ kubeconfig }) => new SteadyWriter(kubeconfig));
    let leadersKilled = 0;
    for (let kill = 0; kill < memberKills; kill++) {
      const victim = must(machines[kill % machines.length], "a machine");
      if ((await memberOf(victim)).role === "leader") leadersKilled++;
      await killMember(victim);
      await progress(writers);
      await startMember(victim);
      await serverLeads();
    }
    for (let round = 0; round < doubleKills; round++) {
      const [behind, ahead] = round % 2 === 0 ? [cp1, cp2] : [cp2, cp1];
      await killMember(behind);
      await progress(writers);
      // Now the last writes are only on the third.
      await killMember(ahead);
      await startMember(behind);
      await progress(writers);
      expect(await serverLeads()).toBe(behind);
      await startMember(ahead);
    }
    const written = await Promise.all(writers.map((writer) => writer.stop()));
    const summary = written.map(({ acknowledged, errors }) => `${acknowledged} acknowledged, ${errors.length} failed`);
    say(
      `${memberKills + 2 * doubleKills} kills, ${leadersKilled} of the first ${memberKills} of the leader: ${summary.join("; ")}`,
    );
    expect(written.flatMap(({ lost }) => lost)).toEqual([]);
  });

  test.each(machines)("the cluster keeps working while $name has no power", async (victim) => {
    const survivor = victim === cp1 ? cp2 : cp1;
    const writer = new SteadyWriter(survivor.kubeconfig);
    await progress([writer]);
    lab.powerCut(victim);
    await progress([writer]);
    const name = `without-${victim.name}`;
    await lab.kubectl(survivor, "create", "deployment", name, "--image=web");
    await eventually(
      "a controller to create a pod, and a scheduler to judge it",
      async () =>
        (await lab.kubectl(survivor, "get", "pods", "-l", `app=${name}`, "-o", "json")).out.includes("PodScheduled"),
      limitMs,
    );
    await shows(new RegExp(`2 up; leader cp-\\d; down: ${victim.name};`), survivor);
    if (victim === third) bootThird();
    else lab.boot(victim);
    await shows(/ 3 up; /, survivor);
    await eventually("its processes", async () => (await processesOf(victim)).every(({ ready }) => ready), limitMs);
    expect((await writer.stop()).lost).toEqual([]);
  });

  test("the third takes the store's flags and no others, and restarts only while the others are up", async () => {
    const reconfigure = (...flags: readonly string[]) => onThird("reconfigure", "--root", third.root, ...flags);
    expect((await reconfigure("--extra-args=kubelet.max-pods=9")).err).toContain(
      "a store-only machine does not have this",
    );
    expect(await reconfigure("--extra-args=store.snapshot-count=5000")).toMatchObject({ code: 0 });
    await killMember(cp2);
    expect((await onThird("upgrade", "--root", third.root)).err).toContain("cp-2 is down");
    await startMember(cp2);
  });

  test("a CA rotation gives the third new certificates", async () => {
    const old = pki(third, "etcd/ca.crt");
    const ran = await keelson("certs", "rotate-ca", "--root", cp1.root, "--token-grace=0", "--timeout=5m");
    expect(ran, ran.err).toMatchObject({
      code: 0,
      out: expect.stringContaining("restarting the servers of third-3") as unknown,
    });
    for (const name of ["ca.crt", "etcd/ca.crt"]) expect(pki(third, name)).toBe(pki(cp1, name));
    expect(certificatesIn(pki(third, "etcd/ca.crt"))).not.toContain(old);
    expect(isSignedBy(pki(third, "etcd/peer.crt"), pki(cp1, "etcd/ca.crt"))).toBe(true);
    await shows(/ 3 up; /);
  });

  test("a restore stops the third, which joins again and then holds up no control plane", async () => {
    const alone = (): Promise<Ran> => keelson("restore", "--force-new-cluster", "--root", cp1.root);
    lab.powerCut(cp2);
    expect((await alone()).err).toContain(`still running at ${third.address}`);
    lab.powerCut(third);
    expect(await alone()).toMatchObject({ code: 0 });
    bootThird();
    await eventually(
      "the third to stop",
      async () => (await reportOf(third)).warnings.join().includes("restored"),
      limitMs,
    );
    expect((await memberOf(third)).alive).toBe(false);
    expect(await onThird("reset", "--root", third.root)).toMatchObject({ code: 0 });
    const line = await keelson("token", "create", "--root", cp1.root, "--print-join-command", "--certificate-key=new");
    await joinThird(line.out.trim());
    expect(await keelson("upgrade", "--root", cp1.root)).toMatchObject({ code: 0 });
    await shows(/\(2 of 2 needed\), 2 up/);
  });

  test("the last control plane cannot leave the third, and the third can leave", async () => {
    expect((await keelson("leave", "--root", cp1.root)).err).toContain("this is the only control plane");
    expect(await onThird("reset", "--root", third.root)).toMatchObject({ code: 0 });
    expect(existsSync(join(third.root, "etc/kubernetes"))).toBe(false);
    await shows(/\(1 of 1 needed\), 1 up/);
    const { out } = await keelson("status", "--kubeconfig", cp1.kubeconfig, "--json");
    expect((JSON.parse(out) as ClusterStatus).machines.map(({ role }) => role)).not.toContain("store");
  });
});

async function joinThird(line: string): Promise<void> {
  const ran = await onThird(...line.split(" ").slice(1), ...placeFlags(third), "--store-only");
  expect(ran.code, ran.err + ran.out).toBe(0);
}

/** The lab's power cut ends it. */
function bootThird(): void {
  spawn(ownNode, [ownModulesFlag, cliMain, "machine", "run", "--root", third.root], { stdio: "ignore" }).unref();
}

function reportOf({ dataDir }: LabMachine): Promise<ClusterReport> {
  return askControl(layoutOf(dataDir).controlSocket, "GET", "/cluster") as Promise<ClusterReport>;
}

async function processesOf(machine: LabMachine): Promise<readonly ProcessReport[]> {
  return (await reportOf(machine)).processes;
}

async function memberOf(machine: LabMachine): Promise<ProcessReport> {
  return must(
    (await processesOf(machine)).find(({ kind }) => kind === "store"),
    "a store member",
  );
}

/** SIGKILL, and it stays down. */
async function killMember({ dataDir }: LabMachine): Promise<void> {
  for (const action of ["kill", "stop"]) await askControl(layoutOf(dataDir).controlSocket, "POST", `/${action}/store`);
}

async function startMember(machine: LabMachine): Promise<void> {
  await askControl(layoutOf(machine.dataDir).controlSocket, "POST", "/start/store");
  await eventually(`the member of ${machine.name}`, async () => (await memberOf(machine)).ready, limitMs);
}

function serverLeads(): Promise<LabMachine> {
  const leader = async (): Promise<LabMachine | undefined> => {
    const members = await Promise.all(servers.map(memberOf));
    return servers.find((_, i) => members[i]?.role === "leader");
  };
  return eventually("a control plane to lead", leader, limitMs);
}

/** Waits for a few more acknowledged writes of each. */
async function progress(writers: readonly SteadyWriter[]): Promise<void> {
  const before = writers.map(({ count }) => count);
  await eventually(
    "writes",
    () => Promise.resolve(writers.every(({ count }, i) => count >= (before[i] ?? 0) + 5)),
    limitMs,
  );
}

async function shows(pattern: RegExp, by = cp1): Promise<void> {
  const look = async (): Promise<true> => {
    const { out, err } = await keelson("status", "--kubeconfig", by.kubeconfig);
    if (!pattern.test(out)) await sleep(2_000);
    expect(out + err).toMatch(pattern);
    return true;
  };
  await eventually(String(pattern), look, limitMs);
}

/** Of the agent, which is the supervisor, and the member, in MB of 10⁶ bytes. */
function memoryOf(machine: LabMachine): {
  readonly pssMb: number;
  readonly anonymousMb: number;
  readonly each: string;
} {
  const rollups = processesOn(machine).map((pid) => readFileSync(`/proc/${pid}/smaps_rollup`, "utf8"));
  const each = (name: string): readonly number[] =>
    rollups.map((text) => Math.round(Number(new RegExp(`^${name}: +(\\d+)`, "m").exec(text)?.[1]) * 0.001_024));
  const sum = (name: string): number => each(name).reduce((all, one) => all + one, 0);
  expect(rollups).toHaveLength(2);
  return { pssMb: sum("Pss"), anonymousMb: sum("Anonymous"), each: each("Anonymous").join(" + ") };
}
