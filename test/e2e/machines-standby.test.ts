// Proves docs/cluster/standby.md as written, with real containers: three control planes lose power under writes, the standby
// takes over with all but the last second of them, the worker follows with its pods, and the old machines do no harm.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { podsOf } from "../fixtures/machines/application.ts";
import { followPage } from "../fixtures/machines/follow-page.ts";
import { adminKubeconfig, Lab, outputOf } from "../fixtures/machines/lab.ts";
import { eventually } from "./local-cluster.ts";
import { whyNoMachine } from "./offline-machine.ts";

const controlPlanes = ["cp-1", "cp-2", "cp-3"];

test.skipIf(whyNoMachine() !== undefined)("a standby takes over from a lost site", { timeout: 1_200_000 }, async () => {
  const lab = new Lab();
  onTestFinished(() => lab.close());
  await lab.act("up", "3", "1");
  await lab.act("on", "standby", "21");
  const next = followPage(lab, "docs/cluster/standby.md");
  await next("keelson token create");
  await next("--standby");
  await lab.kubectl("standby", "create", "deployment", "web", "--image=keelson.local/web:1");
  await lab.kubectl("cp-1", "rollout", "status", "deployment/web", "--timeout=180s");
  const pods = await podsOf(lab, "cp-1", "web");
  expect(pods).toMatchObject([{ node: "worker-1", restarts: 0 }]);
  expect.soft(await next("keelson status")).toMatch(/store +ready +replica[^]*lag of this standby: \d+\.\d s/);
  const machines = outputOf(await lab.keelson("cp-1", "status", "--all"), []);
  expect.soft(machines).toMatch(/standby +standby .* Ready +replica [^]*2 of 3 needed/);
  const early = await lab.keelson("standby", "takeover");
  expect(early).toMatchObject({ code: 1, err: expect.stringContaining("the cluster is still running at") });

  const writer = await startWriter(lab);
  await eventually("writes", async () => writer.acknowledgedMs().length > 50, 120_000);
  // All cables go first, or a machine would outlive the others by the time that a power cut takes here.
  await lab.runOutside(
    ["ip", "-batch", "-"],
    controlPlanes.map((name) => `link set ${lab.link(name)} down\n`).join(""),
  );
  for (const name of controlPlanes) await lab.act("cut", name);
  await writer.stop();

  const sinceMs = performance.now();
  expect(await next("keelson takeover\n")).toContain("this standby has every write from before");
  await lab.kubectl("standby", "create", "configmap", "after");
  const tookMs = performance.now() - sinceMs;
  const kept = await writtenNumbers(lab);
  const times = writer.acknowledgedMs();
  process.stdout.write(
    `first write ${Math.round(tookMs)} ms after the command; ${kept.length} writes kept, ${times.length} acknowledged\n`,
  );
  expect(kept).toEqual(kept.map((_, i) => i));
  expect(kept.length).toBeGreaterThanOrEqual(times.filter((atMs) => atMs < Math.max(...times) - 1_000).length);
  expect.soft(tookMs).toBeLessThan(60_000);

  // Only a worker that has followed starts a new pod.
  await lab.kubectl("standby", "scale", "deployment/web", "--replicas=2");
  await lab.kubectl("standby", "rollout", "status", "deployment/web", "--timeout=180s");
  expect
    .soft(outputOf(await lab.keelson("standby", "log", "configmap/w-0", "--kubeconfig", adminKubeconfig), []))
    .toMatch(/creat/i);
  await next("keelson leave");

  for (const name of controlPlanes) await lab.act("boot", name);
  for (const name of controlPlanes) {
    const hasStopped = async (): Promise<boolean> =>
      (await lab.keelson(name, "status")).out.includes("the cluster was restored on another machine");
    await eventually(`${name} to stop`, hasStopped, 180_000);
  }
  await next("keelson reset");
  expect(await lab.readyNodes("cp-1")).toEqual(["cp-1", "standby", "worker-1"]);
  expect(await lab.kubectl("cp-1", "get", "node", "standby")).toMatch(/Ready +control-plane /);
  expect(await writtenNumbers(lab)).toEqual(kept);
  expect(await podsOf(lab, "cp-1", "web")).toEqual(expect.arrayContaining([...pods]));
});

/** Creates the ConfigMaps w-0, w-1 and so on from the worker, until the first failure. */
async function startWriter(lab: Lab): Promise<{ acknowledgedMs(): readonly number[]; stop(): Promise<unknown> }> {
  const kubeconfig = join(lab.folder, "admin.conf");
  const times = join(lab.folder, "acknowledged");
  await lab.run("cp-1", ["cp", adminKubeconfig, kubeconfig]);
  const create = `kubectl --kubeconfig ${kubeconfig} --request-timeout=10s create configmap w-$i`;
  const loop = `for i in $(seq 0 9999); do ${create} || break; date +%s%3N >> ${times}; done`;
  const { stop } = lab.start("worker-1", ["sh", "-c", loop]);
  return { stop, acknowledgedMs: () => readFileSync(times, "utf8").trim().split("\n").map(Number) };
}

async function writtenNumbers(lab: Lab): Promise<readonly number[]> {
  const names = await lab.kubectl("standby", "get", "configmaps", "-o", "name");
  return [...names.matchAll(/\/w-(\d+)/g)].map(([, number]) => Number(number)).sort((a, b) => a - b);
}
