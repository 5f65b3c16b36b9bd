// Proves on three control planes that each problem is sent once for the cluster, whichever of them fails, that every reader has it,
// and that the receiver's credentials are on no disk. The chaos scenarios of machines check the times, with Alertmanager.
import { type ChildProcess, spawn } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { ProblemList } from "@keelson/findings/problems";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { Lab, outputOf } from "../fixtures/machines/lab.ts";
import { eventually, filesWith, onPath } from "./local-cluster.ts";
import { whyNoMachine } from "./offline-machine.ts";

const timeout = 600_000;
const limitMs = 150_000;
const machines = ["cp-1", "cp-2", "cp-3"];
const secret = "s3cret-of-the-receiver";
/** Appends each request's body to a file. */
const receiverProgram = `require("http").createServer((request, response) =>
  require("stream/consumers").text(request).then((body) => {
    require("fs").appendFileSync(process.argv[1], body + "\\n");
    response.end();
  })).listen(8080, "172.30.0.1")`;

describe.skipIf(whyNoMachine() !== undefined || !onPath("kubectl"))("the problems of machines", () => {
  let lab: Lab;
  let receiver: ChildProcess;
  const keelson = async (name: string, ...words: readonly string[]): Promise<string> =>
    outputOf(await lab.keelson(name, ...words), words);
  /** What the receiver was told of a check, such as `firing cp-1`. */
  const told = (check: string): readonly string[] =>
    readFileSync(join(lab.folder, "received"), "utf8")
      .split("\n")
      .flatMap((line) => (line === "" ? [] : (JSON.parse(line) as { problems: Record<string, string>[] }).problems))
      .flatMap((problem) => (problem["check"] === check ? `${problem["status"]} ${problem["object"]}`.trim() : []));
  const isTold = (check: string, notice: string): Promise<boolean> =>
    eventually(`${notice} of ${check}`, async () => told(check).includes(notice), limitMs);
  const isWell = (name: string): Promise<boolean> =>
    eventually("an all-clear", async () => (await lab.keelson(name, "status", "--all", "--check")).code === 0, limitMs);
  /** The reporter first. */
  const byRole = async (): Promise<readonly [string, string, string]> => {
    const reporter = await keelson("cp-1", "etcdctl", "get", "/keelson/problems/reporter", "--print-value-only");
    const [second = "", third = ""] = machines.filter((name) => name !== reporter.trim());
    return [reporter.trim(), second, third];
  };

  beforeAll(async () => {
    lab = new Lab("hollow");
    await lab.act("up", "3", "0");
    writeFileSync(join(lab.folder, "received"), "");
    const [command, ...words] = [...lab.outside, process.execPath, "-e", receiverProgram, join(lab.folder, "received")];
    receiver = spawn(command, words, { stdio: "ignore" });
    await isWell("cp-1");
    await keelson("cp-1", "notify", "--webhook", `http://ops:${secret}@172.30.0.1:8080/${secret}`);
  }, timeout);
  afterAll(() => (receiver.kill(), lab.close()), timeout);

  test("any control plane sends a test, and a cluster without backups has one problem", { timeout }, async () => {
    expect(await keelson("cp-3", "notify", "test")).toBe("http://172.30.0.1:8080 has accepted a test notification\n");
    await keelson("cp-2", "backup", "schedule", "--off");
    await isTold("Backup", "firing");
    await keelson("cp-2", "backup", "schedule", "--default");
    await isTold("Backup", "resolved");
    expect(told("Backup")).toEqual(["firing", "resolved"]);
  });

  test("another control plane sends while the reporter's agent is frozen", { timeout }, async () => {
    const [reporter, other] = await byRole();
    const { supervisor } = await lab.processes(reporter);
    process.kill(supervisor, "SIGSTOP");
    try {
      await keelson(other, "stop", "dns");
      await isTold("ProcessDown", `firing ${other}`);
    } finally {
      process.kill(supervisor, "SIGCONT");
    }
    await keelson(other, "start", "dns");
    await isTold("ProcessDown", `resolved ${other}`);
    expect(told("ProcessDown").filter((notice) => notice.endsWith(other))).toHaveLength(2);
    await isWell(other);
  });

  test("the reporter's power cut is in every reader, and so is the loss of the quorum", { timeout }, async () => {
    const [reporter, second, third] = await byRole();
    await lab.act("cut", reporter);
    await isTold("MachineDown", `firing ${reporter}`);
    const status = await lab.keelson(third, "status", "--all", "--json", "--check");
    const { problems, machines: rows } = JSON.parse(status.out) as ProblemList & {
      machines: ({ name: string } & ProblemList)[];
    };
    expect(status.code).toBe(2);
    expect(problems.map(({ check }) => check)).toEqual(expect.arrayContaining(["MachineDown", "QuorumAtRisk"]));
    expect(rows.find(({ name }) => name === reporter)?.problems).toMatchObject([{ check: "MachineDown" }]);
    expect(await keelson(third, "why")).toContain("the store tolerates no further failure");
    expect(await lab.kubectl(third, "get", "--raw=/metrics")).toMatch(/^keelson_problem\{check="MachineDown".* 1$/m);

    await lab.act("cut", second);
    await isTold("Quorum", "firing");
    expect(await keelson(third, "why")).toContain("the store has no quorum");
    for (const name of [second, reporter]) await lab.act("boot", name);
    await isWell(third);
    await isTold("MachineDown", `resolved ${reporter}`);
    expect(told("MachineDown").filter((notice) => notice.endsWith(reporter))).toHaveLength(2);
    expect(await keelson(reporter, "incidents")).toMatch(/to \S+ {2}the store has no quorum/);
    expect(await keelson(second, "why", `node/${reporter}`)).toContain("in the last 24 hours");
  });

  test("the credentials are on no disk, in plain text or in base64", { timeout }, async () => {
    expect(await filesWith(secret, join(lab.folder, "machines"))).toBe("");
    expect(await keelson("cp-2", "notify")).not.toContain(secret);
  });
});
