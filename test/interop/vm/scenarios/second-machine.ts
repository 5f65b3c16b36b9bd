// What needs a second guest: an upgrade from an earlier release, and a worker that joins.
import assert from "node:assert/strict";
import { awaitApplication, containerIds, deployApplication, deployment, image } from "../application.ts";
import { Cluster, installPackage } from "../cluster.ts";
import { patiently } from "../guest.ts";
import { leftoversOf, recordHost } from "../leftovers.ts";
import { earlierRelease } from "../packages.ts";
import type { Scenario } from "../scenario.ts";
import { nftablesRestart } from "./firewalls.ts";

export const installEarlier: Scenario = {
  name: "install-earlier",
  summary: `the second guest becomes a cluster of ${earlierRelease}, with the application`,
  async run({ second, packages }) {
    const cluster = new Cluster(second);
    await second.powerOn();
    await installPackage(second, packages.earlier);
    await recordHost(second);
    await cluster.init();
    await deployApplication(cluster);
    await awaitApplication(cluster);
  },
};

export const upgrade: Scenario = {
  name: "upgrade",
  summary: "that cluster is upgraded with its pods running, then limits them, restores their host ports, and is reset",
  async run(lab) {
    const { second, packages } = lab;
    const cluster = new Cluster(second);
    const before = await containerIds(cluster);
    assert.equal(before.length, 2);

    const agent = (): Promise<string> => second.run("systemctl show --property=MainPID keelson");
    const earlierAgent = await agent();
    await installPackage(second, packages.current);
    await restartsScheduler(cluster);
    assert.equal(await agent(), earlierAgent);

    await second.run("keelson upgrade");
    await awaitApplication(cluster);
    assert.deepEqual(await containerIds(cluster), before);
    await second.succeedsWithin(60, "grep --quiet '^[0-9]' /sys/fs/cgroup/kubepods*/memory.max");
    await nftablesRestart.run({ ...lab, cluster });
    await cluster.awaitNoProblem();

    await second.run("keelson reset --force --erase-last-copy");
    assert.deepEqual(await leftoversOf(second), []);
    await second.shutDown();
  },
};

/** Between apt and `keelson upgrade`, the earlier release's agent starts its children from the new package. */
async function restartsScheduler(cluster: Cluster): Promise<void> {
  const scheduler = async () => (await cluster.processes()).find(({ name }) => name === "scheduler");
  const killed = (await scheduler())?.pid;
  await cluster.guest.run(`kill -KILL ${killed}`);
  await patiently("a new scheduler", async () => {
    const now = await scheduler();
    return now !== undefined && now.pid !== killed && now.ready;
  });
}

export const join: Scenario = {
  name: "join",
  summary: "a worker joins, its pod reaches the application over VXLAN, and it leaves again",
  async run({ cluster, second, packages }) {
    await second.powerOn(await cluster.guest.now());
    await installPackage(second, packages.current);
    const command = await cluster.guest.run("keelson token create --print-join-command");
    await second.run(`${command.trim()} --extra-args=pod-network.mode=vxlan`);
    const nodeSelector = { "kubernetes.io/hostname": second.name };
    await cluster.apply(deployment("remote", 1, { nodeSelector, containers: [{ name: "main", image }] }));
    const wget = ["timeout", "20", "wget", "-qO-", "http://web.default.svc.cluster.local:8000/"];
    const answer = await patiently("an answer to the worker's pod", () =>
      cluster.kubectl("exec", "deployment/remote", "--", ...wget),
    );
    assert.match(answer, /^web-/);
    type Link = { readonly stats64: { readonly rx: { readonly packets: number } } };
    const [tunnel] = JSON.parse(await second.run("ip -json -stats link show type vxlan")) as readonly Link[];
    assert.ok((tunnel?.stats64.rx.packets ?? 0) > 0, "the answer must come through the tunnel");

    await cluster.kubectl("delete", "deployment/remote");
    await second.run("keelson reset --force");
    await cluster.kubectl("delete", "node", second.name, "--ignore-not-found");
    await second.shutDown();
  },
};
