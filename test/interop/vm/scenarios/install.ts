// Installation on a fresh server, and its removal.
import assert from "node:assert/strict";
import { awaitApplication, deployApplication } from "../application.ts";
import { installPackage } from "../cluster.ts";
import { leftoversOf, recordHost } from "../leftovers.ts";
import { loadBalancerPool } from "../network.ts";
import type { Scenario } from "../scenario.ts";

/** The default of five minutes under disk pressure would take an emulated guest an hour. */
const extraArgs = ["pod-network.mode=vxlan", "kubelet.eviction-pressure-transition-period=10s"];

export const install: Scenario = {
  name: "install",
  summary: "apt installs the package, keelson init runs, and a Deployment answers in every way",
  async run({ cluster, packages, report }) {
    const { guest } = cluster;
    await guest.powerOn();
    assert.equal((await guest.run("stat --file-system --format=%T /sys/fs/cgroup")).trim(), "cgroup2fs");
    await installPackage(guest, packages.current);
    report(
      (
        await guest.run("dpkg-query --show --showformat='${Package} ${Version}, ' systemd containerd runc; uname -r")
      ).trim(),
    );
    await recordHost(guest);
    await cluster.init(`--load-balancer-addresses=${loadBalancerPool}`, `--extra-args=${extraArgs.join(",")}`);
    await deployApplication(cluster);
    await awaitApplication(cluster);
    await cluster.awaitNoProblem();
  },
};

export const reset: Scenario = {
  name: "reset",
  summary: "keelson reset and apt purge leave no rule, link, namespace, mount, cgroup, process or file",
  async run({ cluster: { guest } }) {
    assert.ok((await leftoversOf(guest)).length > 20, "a running cluster must count as leftovers");
    await guest.run("keelson reset --force --erase-last-copy --delete-data");
    await guest.run("DEBIAN_FRONTEND=noninteractive apt-get purge --yes keelson");
    assert.deepEqual(await leftoversOf(guest), []);
  },
};
