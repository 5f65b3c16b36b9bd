// `keelson upgrade --all` under systemd, where the job has to outlive the service that started it.
import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { LaterReleases } from "../../../fixtures/machines/later-releases.ts";
import { Cluster, installPackage } from "../cluster.ts";
import { patiently } from "../guest.ts";
import { leftoversOf, recordHost } from "../leftovers.ts";
import type { Scenario } from "../scenario.ts";

export const upgradeAll: Scenario = {
  name: "upgrade-all",
  summary: "on the second guest, upgrade --all installs a release and rolls back one whose agent cannot start",
  async run({ second, packages, report }) {
    const folder = join(second.folder, "releases");
    const upgradeTo = async (...release: Parameters<LaterReleases["build"]>): Promise<number | null> => {
      await second.upload(new LaterReleases(folder, packages.current).build(...release), "/root/keelson.deb");
      await second.upload(join(folder, "SHA256SUMS"), "/root/SHA256SUMS");
      rmSync(folder, { recursive: true });
      const { code, out } = await second.attempt("keelson upgrade --all --package /root/keelson.deb 2>&1");
      report(out.trim().split("\n").at(-1) ?? "");
      return code;
    };
    const isUpgraded = async (): Promise<boolean> =>
      / 90\.0\.0 +Ready .*all ready/.test(await second.run("keelson status --all"));

    await second.powerOn();
    await installPackage(second, packages.current);
    await recordHost(second);
    await new Cluster(second).init();
    assert.equal(await upgradeTo("90.0.0"), 0);
    await patiently("the new release", isUpgraded);
    assert.equal(await upgradeTo("91.0.0", "agent cannot start"), 1);
    assert.match(await second.run("cat /var/lib/keelson/logs/apply.log"), /did not start.*as it was before/);
    await patiently("the previous release", isUpgraded);
    assert.match(await second.run("systemctl cat keelson"), /^ExecStart=\/usr\/bin\/keelson machine run$/m);
    assert.equal((await second.run("systemctl is-active keelson")).trim(), "active");

    await second.run("rm /root/keelson.deb /root/SHA256SUMS; keelson reset --force --erase-last-copy");
    assert.deepEqual(await leftoversOf(second), []);
    await second.shutDown();
  },
};
