// The server is restarted, in order and by force, and its clock is wrong.
import assert from "node:assert/strict";
import { awaitApplication, containerIds, preStopFolder } from "../application.ts";
import type { Cluster } from "../cluster.ts";
import { patiently } from "../guest.ts";
import type { Scenario } from "../scenario.ts";

const dayMs = 24 * 3_600_000;

export const reboot: Scenario = {
  name: "reboot",
  summary: "poweroff runs the preStop hooks, and the application answers after the next boot",
  async run({ cluster }) {
    const { guest } = cluster;
    const pods = await readyWebPods(cluster);
    await guest.run(`rm -f ${preStopFolder}/*`);
    const clock = await guest.now();
    await guest.shutDown();
    await guest.powerOn(new Date(clock.getTime() + 10 * 60_000));
    await awaitApplication(cluster);
    assert.deepEqual((await guest.run(`ls ${preStopFolder}`)).split("\n").filter(Boolean), pods);
    await cluster.awaitNoProblem();
  },
};

export const powerCut: Scenario = {
  name: "power-cut",
  summary: "after a power cut and a boot with the clock a day back, the same pods run and no write is lost",
  async run({ cluster }) {
    const { guest } = cluster;
    const clock = await guest.now();
    await setClock(cluster, new Date(clock.getTime() + dayMs));
    await replaceWebPods(cluster);
    const [pods, containers] = [await readyWebPods(cluster), await containerIds(cluster)];
    const written = String(clock.getTime());
    await cluster.kubectl("annotate", "--overwrite", "deployment/web", `written=${written}`);
    await guest.cutPower();
    await guest.powerOn(clock);
    await patiently("new containers", async () => {
      const now = await containerIds(cluster);
      return now.length === containers.length && now.every((id) => !containers.includes(id));
    });
    await awaitApplication(cluster);
    assert.deepEqual(await readyWebPods(cluster), pods);
    assert.equal(
      await cluster.kubectl("get", "deployment/web", "-o", "jsonpath={.metadata.annotations.written}"),
      written,
    );
  },
};

export const clockJumps: Scenario = {
  name: "clock",
  summary: "the clock jumps 30 days forward and back, then to before the certificates, which status reports",
  async run({ cluster, report }) {
    for (const jumpMs of [30 * dayMs, -30 * dayMs]) {
      const before = await containerIds(cluster);
      await setClock(cluster, new Date((await cluster.guest.now()).getTime() + jumpMs));
      await cluster.guest.run("sleep 20"); // longer than the leaders' leases
      await awaitApplication(cluster);
      assert.deepEqual(await containerIds(cluster), before);
      await replaceWebPods(cluster);
    }
    const clock = await cluster.guest.now();
    await setClock(cluster, new Date(clock.getTime() - 400 * dayMs));
    const { message, remedy } = await cluster.awaitProblem("Clock");
    report(`${message} ${remedy}`);
    await setClock(cluster, new Date(clock.getTime() + 10 * 60_000));
    await replaceWebPods(cluster);
    await cluster.awaitNoProblem();
  },
};

async function setClock({ guest }: Cluster, time: Date): Promise<void> {
  await guest.run(`date --set=${time.toISOString()}`);
}

function readyWebPods(cluster: Cluster): Promise<readonly string[]> {
  return patiently("two running web pods", async () => {
    const selector = ["-l", "app=web", "--field-selector=status.phase=Running"];
    const names = await cluster.kubectl("get", "pods", ...selector, "-o", "jsonpath={.items[*].metadata.name}");
    return names.split(" ").length === 2 && names.split(" ");
  });
}

/** Shows that pods stop and start, and that the controllers and the scheduler work. */
async function replaceWebPods(cluster: Cluster): Promise<void> {
  const pods = await readyWebPods(cluster);
  await cluster.kubectl("delete", "pod", "--wait=false", ...pods);
  await patiently("the deleted pods to go", async () =>
    (await cluster.podValues("web", ".metadata.name")).every((name) => !pods.includes(name)),
  );
  await awaitApplication(cluster);
}
