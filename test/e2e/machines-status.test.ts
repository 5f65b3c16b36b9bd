// Proves that `keelson status` shows all machines with only a kubeconfig: agents publish their reports with their nodes' rights,
// only when something changes, and a machine that has died is shown as such while its Node is still Ready.
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, expect, test } from "vitest";
import type { ClusterStatus } from "@keelson/machine";
import { MachineLab } from "../fixtures/machines/machine-lab.ts";
import { eventually, keelson, onPath } from "./local-cluster.ts";

const lab = new MachineLab("127.9.7");
const [cp, worker] = [lab.machine("cp-1"), lab.machine("worker-2")];
const hasKubectl = onPath("kubectl");

afterAll(() => lab.close([cp, worker]));

async function shows(pattern: RegExp): Promise<void> {
  const look = async (): Promise<true> => {
    const { out, err } = await keelson("status", "--kubeconfig", cp.kubeconfig);
    expect(out + err).toMatch(pattern);
    return true;
  };
  await eventually(String(pattern), look, 60_000);
}

test.skipIf(!hasKubectl)(
  "the status of all machines (skipped without kubectl)",
  async () => {
    await lab.join(worker, (await lab.init(cp)).worker);
    await shows(
      /^cp-1 +control-plane +127.9.7.1 +\S+ +Ready +leader +all ready\nworker-2 +worker +127.9.7.2 +\S+ +Ready +- +all ready\n\nstore: has quorum/m,
    );

    const watch = ["get", "nodes", "--watch-only", "--request-timeout=6s", "-o", "name"];
    await sleep(2_000);
    expect((await lab.kubectl(cp, ...watch)).out).toBe("");

    await keelson("stop", "dns", "--data-dir", cp.dataDir);
    await shows(/^cp-1 .* not ready: dns \(stopped\)$/m);

    lab.powerCut(worker);
    const { out } = await keelson("status", "--all", "--json", "--data-dir", cp.dataDir);
    expect((JSON.parse(out) as ClusterStatus).machines.map(({ report }) => report)).toEqual(["current", "silent"]);

    await keelson("pause", "store", "--data-dir", cp.dataDir);
    await shows(/NO QUORUM/);

    lab.powerCut(cp);
    expect(await keelson("status", "--kubeconfig", cp.kubeconfig)).toMatchObject({
      code: 1,
      err: expect.stringContaining("cannot read the nodes from https://127.9.7.1:7443") as unknown,
    });
  },
  300_000,
);
