// Proves that `keelson init` and `keelson join` give three control planes and two workers with real containers, and that
// an application answers by Service, DNS name and Ingress while each machine in turn loses power.
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { awaitAnswers, deployApplication, podsOf, trafficSince } from "../fixtures/machines/application.ts";
import { Lab } from "../fixtures/machines/lab.ts";
import { labId } from "../fixtures/machines/real-machines.ts";
import { eventually, runCommand } from "./local-cluster.ts";
import { whyNoMachine } from "./offline-machine.ts";

const names = ["cp-1", "cp-2", "cp-3", "worker-1", "worker-2"];
const outageMs = 10_000;

describe.skipIf(whyNoMachine() !== undefined)("five machines with real containers", () => {
  let lab: Lab;
  beforeAll(async () => {
    lab = new Lab();
    await lab.act("up", "3", "2");
  }, 400_000);
  afterAll(() => lab.close());

  test("every Node is Ready as soon as its join has returned", async () => {
    expect(await lab.readyNodes("cp-3")).toEqual(names);
  });

  test("an application runs on both workers", async () => {
    await deployApplication(lab, "cp-1");
    expect((await podsOf(lab, "cp-1", "web")).map(({ node }) => node).toSorted()).toEqual(["worker-1", "worker-2"]);
  }, 240_000);

  test("port 80 of each control plane shows the ingress the client's address", async () => {
    const client = lab.address("cp-1").replace(/\d+$/, "1");
    const annotation = `nginx.ingress.kubernetes.io/allowlist-source-range=${client}`;
    await lab.kubectl("cp-1", "create", "ingress", "own", "--rule=own.example/*=web:80", `--annotation=${annotation}`);
    const outside = [`--net=/run/netns/keelson-${labId(join(lab.folder, "machines"))}`, "--"];
    for (const name of ["cp-1", "cp-2", "cp-3"]) {
      const curl = [
        "curl",
        "-s",
        "-m5",
        "-HHost: own.example",
        "-HConnection: close",
        `http://${lab.address(name)}/?[1-20]`,
      ];
      const served = async (): Promise<number> =>
        (await runCommand("nsenter", [...outside, ...curl])).out.match(/^web-/gm)?.length ?? 0;
      await expect.poll(served, { timeout: 30_000 }).toBe(20);
    }
  });

  test.each(names)(
    "the application and the API answer while %s is without power",
    async (name) => {
      const machines = names.filter((other) => other !== name);
      const by = name === "cp-1" ? "cp-2" : "cp-1";
      await lab.act("cut", name);
      const sinceMs = Date.now();
      await eventually("a write", () => lab.kubectl(by, "annotate", "--overwrite", "service/web", `lost=${name}`));
      await sleep(Math.max(0, outageMs - (Date.now() - sinceMs)));
      const traffic = await trafficSince(lab, by, { sinceMs, machines });
      process.stdout.write(`without ${name}: ${JSON.stringify(traffic)}\n`);
      // Calls that go to the lost machine fail until it is noticed. No client may be without any answer meanwhile.
      expect(traffic.longestGapMs, traffic.worst).toBeLessThan(outageMs);
      expect(traffic.ok).toBeGreaterThan(traffic.failed / 2);
      await lab.act("boot", name);
      await lab.awaitProcesses(name);
      // A lost worker's pod has been replaced on the other, and moves back.
      const nodes = async () => (await podsOf(lab, by, "web")).map(({ node }) => node).toSorted();
      await expect.poll(nodes, { timeout: 120_000, interval: 1_000 }).toEqual(["worker-1", "worker-2"]);
      await awaitAnswers(lab, by, names);
    },
    400_000,
  );
});
