// Proves that today's programs start on whole clusters that commit 421ee686 wrote, keep their CA, renew their expired
// certificates and serve their objects. test/compat/README.md describes the archives.
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { MachineLab } from "../fixtures/machines/machine-lab.ts";
import { eventually, filesWith, keelson, onPath, startLocalCluster, temporaryDirectory } from "./local-cluster.ts";
import { expectShop, unpack } from "./recorded-clusters.ts";

describe.skipIf(!onPath("kubectl"))("clusters of 421ee686 (needs kubectl)", () => {
  test("`keelson up` starts a local cluster, and encrypts its Secrets", async () => {
    const dataDir = temporaryDirectory("earlier");
    try {
      unpack("format-2-421ee686/local-cluster.tar.gz", dataDir);
      const ca = (): string => readFileSync(join(dataDir, "pki/cluster-ca.crt"), "utf8");
      const before = ca();
      const plainCopies = (): Promise<string> => filesWith(`"password":"${btoa("pw")}"`, dataDir);
      expect(await plainCopies()).not.toBe("");
      const cluster = await startLocalCluster(["--history=0", "--history-secrets=24h"], dataDir);
      await expectShop((...words) => cluster.kubectl(...words));
      await eventually("the Secret to be encrypted everywhere", async () => (await plainCopies()) === "", 60_000);
      const history = async (...words: string[]) => (await keelson(...words, "-n", "shop", "--data-dir", dataDir)).out;
      expect(await history("blame", "configmap/settings")).toMatch(/^\d+ +kubernetes-admin \(kubectl\) .*greeting:/m);
      const creation = /^(\d+) .* deployment\/web +created$/m.exec(await history("log"))?.[1] ?? "";
      expect((await keelson("show", creation, "--data-dir", dataDir)).out).toMatch(
        /What followed:[^]*pod\/web-\S+ +created/,
      );
      expect(ca()).toContain(before);
    } finally {
      await keelson("down", "--data-dir", dataDir);
      rmSync(dataDir, { recursive: true, force: true });
    }
  });

  test("a control-plane machine boots", async () => {
    // The address that its settings and certificates name.
    const lab = new MachineLab("127.9.21");
    const machine = lab.machine("cp-1");
    try {
      unpack("format-2-421ee686/control-plane.tar.gz", machine.root);
      const ca = (): string => readFileSync(join(machine.root, "etc/kubernetes/pki/ca.crt"), "utf8");
      const before = ca();
      lab.boot(machine);
      await expectShop((...words) => lab.kubectl(machine, ...words));
      expect(ca()).toContain(before);
    } finally {
      await lab.close([machine]);
    }
  });
});
