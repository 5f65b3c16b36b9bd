// Proves that today's programs start on the recorded clusters of earlier releases, serve their objects, and show
// their history.
import { rmSync } from "node:fs";
import { basename } from "node:path";
import { describe, expect, test } from "vitest";
import { recordedData, releaseNetwork } from "../compat/records.ts";
import { MachineLab } from "../fixtures/machines/machine-lab.ts";
import { keelson, onPath, startLocalCluster, temporaryDirectory } from "./local-cluster.ts";
import { expectShop, unpack } from "./recorded-clusters.ts";

const releases = recordedData()
  .map((folder) => basename(folder))
  .filter((name) => name.startsWith("release-"));

describe.skipIf(!onPath("kubectl")).each(releases)("the clusters of %s (needs kubectl)", (release) => {
  test("`keelson up` starts the local cluster", async () => {
    const dataDir = temporaryDirectory("release");
    try {
      unpack(`${release}/local-cluster.tar.gz`, dataDir);
      const cluster = await startLocalCluster(["--history=0"], dataDir);
      await expectShop((...words) => cluster.kubectl(...words));
      const blame = await keelson("blame", "configmap/settings", "-n", "shop", "--data-dir", dataDir);
      expect(blame.out).toMatch(/kubernetes-admin .*greeting:/);
    } finally {
      await keelson("down", "--data-dir", dataDir);
      rmSync(dataDir, { recursive: true, force: true });
    }
  });

  test("the control-plane machine boots", async () => {
    const lab = new MachineLab(releaseNetwork);
    const machine = lab.machine("cp-1");
    try {
      unpack(`${release}/control-plane.tar.gz`, machine.root);
      lab.boot(machine);
      await expectShop((...words) => lab.kubectl(machine, ...words));
    } finally {
      await lab.close([machine]);
    }
  });
});
