// Proves that the advice of a rejected takeover, followed word for word, keeps a write that only a surviving machine has.
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { outputOf } from "../fixtures/machines/lab.ts";
import { MachineLab } from "../fixtures/machines/machine-lab.ts";
import { eventually, keelson, onPath } from "./local-cluster.ts";

test.skipIf(!onPath("kubectl"))("a takeover is led to the newest data", { timeout: 900_000 }, async () => {
  const lab = new MachineLab("127.9.75");
  const first = lab.machine("cp-1");
  const third = lab.machine("third-2");
  const standby = lab.machine("standby-3");
  onTestFinished(() => lab.close([first, third, standby]));
  const untilAdvised = async (advice: RegExp): Promise<void> => {
    const isAdvised = async (): Promise<boolean> => {
      const { code, err } = await keelson("takeover", "--root", standby.root);
      process.stdout.write(err);
      expect(code).toBe(1);
      expect(err).not.toContain("reset");
      return advice.test(err);
    };
    await eventually(`the advice ${advice}`, isAdvised, 120_000);
  };
  const { controlPlane } = await lab.init(first);
  await lab.join(standby, controlPlane, "--standby");
  const place = ["--root", third.root, "--apiserver-advertise-address", third.address, "--node-name", third.name];
  outputOf(await keelson(...controlPlane.split(" ").slice(1), ...place, "--store-only"), []);

  lab.powerCut(standby);
  for (const name of ["newest", "later"]) outputOf(await lab.kubectl(first, "create", "configmap", name), []);
  lab.powerCut(third);
  // A leader that still ran would bring the standby up to date.
  await eventually(
    "the loss of the quorum",
    async () => (await keelson("status", "--data-dir", first.dataDir)).out.includes("has no quorum"),
    120_000,
  );
  lab.boot(standby);
  await untilAdvised(/go on with 127\.9\.75\.1, .*this machine has \d.*keelson restore --force-new-cluster there/);

  lab.powerCut(first);
  lab.boot(third);
  await eventually(
    "the third's store",
    async () => (await keelson("status", "--data-dir", third.dataDir)).out.includes("keelson backup FILE"),
    120_000,
  );
  await untilAdvised(/go on with 127\.9\.75\.2, .*keelson backup FILE there.*keelson restore FILE here/);
  const file = join(third.root, "newest.db");
  outputOf(await keelson("backup", file, "--data-dir", third.dataDir), []);
  lab.powerCut(third);
  outputOf(await keelson("restore", file, "--root", standby.root), []);
  outputOf(await lab.kubectl(standby, "get", "configmap", "newest"), []);
});
