// An administrator changes the host's firewall under a running cluster.
import assert from "node:assert/strict";
import { awaitApplication, callsOf, containerIds, hostPort } from "../application.ts";
import type { Scenario } from "../scenario.ts";

export const nftablesRestart: Scenario = {
  name: "nftables",
  summary: "Services and host ports are back within seconds of a restart of nftables, which flushes all rules",
  async run({ cluster }) {
    const { guest } = cluster;
    const before = await containerIds(cluster);
    await guest.run("nft add table inet canary; systemctl restart nftables; ! nft list table inet canary 2>/dev/null");
    await guest.succeedsWithin(20, `curl --silent --fail --max-time 2 http://${guest.address}:${hostPort}/`);
    await awaitApplication(cluster);
    assert.deepEqual(await containerIds(cluster), before);
  },
};

export const ufw: Scenario = {
  name: "ufw",
  summary: "status reports ufw enable, and the commands that it prints repair the cluster",
  async run({ cluster, report }) {
    const { guest } = cluster;
    await guest.run("ufw allow 22/tcp; ufw allow 6443/tcp; ufw --force enable");
    try {
      const { message, remedy } = await cluster.awaitProblem("Firewall");
      report(`${message} ${remedy}`);
      await assert.rejects(callsOf(cluster).DNS());
      const commands = remedy.split("\n").filter((line) => line.trim().startsWith("ufw "));
      assert.notDeepEqual(commands, []);
      await guest.run(commands.join("\n"));
      await awaitApplication(cluster);
      await cluster.awaitNoProblem();
    } finally {
      // Disabled, ufw keeps its empty chains.
      await guest.run("ufw --force reset; systemctl restart nftables");
    }
    await awaitApplication(cluster);
  },
};
