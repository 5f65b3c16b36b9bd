// Proves that a cluster installed by an earlier release is upgraded one machine after another, under traffic, and that
// its data open whole. KEELSON_EARLIER_RELEASE names a checkout of that release; without it one is made from git.
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { checkOutRelease } from "../harness/earlier-release.ts";
import { awaitAnswers, deployApplication, podsOf, trafficSince } from "../fixtures/machines/application.ts";
import { Lab, outputOf } from "../fixtures/machines/lab.ts";
import type { Written } from "../fixtures/machines/steady-writer.ts";
import { plainEnvironment } from "../runners/suite/bundled-programs.ts";
import { eventually } from "./local-cluster.ts";
import { whyNoMachine } from "./offline-machine.ts";

const oldCommit = "72ed7fc0";
const writerProgram = join(import.meta.dirname, "steady-writer-program.ts");
const [controlPlanes, workers] = [
  ["cp-1", "cp-2", "cp-3"],
  ["worker-1", "worker-2"],
];
const names = [...controlPlanes, ...workers];

describe.skipIf(whyNoMachine() !== undefined)(`a cluster installed by ${oldCommit}`, () => {
  let lab: Lab;
  beforeAll(async () => {
    lab = new Lab();
    lab.env["KEELSON_RELEASE"] =
      process.env["KEELSON_EARLIER_RELEASE"] ?? checkOutRelease(oldCommit, join(lab.folder, "old"));
    Object.assign(lab.env, plainEnvironment);
    await lab.act("up", "3", "2");
    await eventually("five Ready nodes", async () => (await lab.readyNodes("cp-1")).length === 5, 240_000);
    await deployApplication(lab, "cp-1");
    for (const name of ["KEELSON_RELEASE", ...Object.keys(plainEnvironment)]) delete lab.env[name];
  }, 900_000);
  afterAll(() => lab.close());

  test("is upgraded without losing a write, a container or its history", async () => {
    const get = (...words: string[]): Promise<string> => lab.kubectl("cp-1", "get", ...words);
    await lab.kubectl("cp-1", "create", "secret", "generic", "kept", "--from-literal=a=b");
    const { metadata } = JSON.parse(await get("--raw", "/api/v1/secrets"));
    const past = (): Promise<string[]> =>
      Promise.all(
        ["pods", "nodes", "services", "configmaps"].map((resource) =>
          get("--raw", `/api/v1/${resource}?resourceVersion=${metadata.resourceVersion}&resourceVersionMatch=Exact`),
        ),
      );
    const [history, pods] = [await past(), await podsOf(lab, "cp-1", "web")];
    for (const name of names) {
      const sinceMs = Date.now();
      const writer = lab.start(name === "cp-1" ? "cp-2" : "cp-1", [process.execPath, writerProgram]);
      const upgraded = await lab.keelson(name, "upgrade");
      const { acknowledged, lost, errors, longestGapMs } = JSON.parse(await writer.stop()) as Written;
      process.stdout.write(`${name}: ${JSON.stringify({ acknowledged, lost, errors, longestGapMs })}\n`);
      outputOf(upgraded, [name]);
      expect({ lost, errors }).toEqual({ lost: [], errors: [] });
      expect(acknowledged).toBeGreaterThan(10);
      const traffic = await trafficSince(lab, "cp-1", { sinceMs, machines: names.filter((other) => other !== name) });
      process.stdout.write(`application on the other machines: ${JSON.stringify(traffic)}\n`);
      expect(traffic.failed).toBeLessThan(traffic.ok / 50);
      await awaitAnswers(lab, "cp-1", names);
    }
    expect(await podsOf(lab, "cp-1", "web")).toEqual(pods);
    expect((await past()).map((text) => JSON.parse(text))).toEqual(history.map((text) => JSON.parse(text)));
    expect(await lab.readyNodes("cp-1")).toEqual(names);

    expect(atob(await get("secret", "kept", "-o=jsonpath={.data.a}"))).toBe("b");

    await lab.act("join", "worker-3", "cp-3");
    await awaitAnswers(lab, "cp-1", [...names, "worker-3"]);
  }, 1_500_000);
});
