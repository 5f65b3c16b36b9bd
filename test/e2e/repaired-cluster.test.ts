// Proves on a local cluster that a store member which loses its files while it runs comes back, and that a user is told.
import { rmSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { eventually, keelson, onPath, smallControlPlane, startLocalCluster } from "./local-cluster.ts";

test.skipIf(!onPath("kubectl"))("a repair is in status and in an Event", { timeout: 400_000 }, async () => {
  const others = smallControlPlane.filter((flag) => !flag.startsWith("--store-members"));
  const cluster = await startLocalCluster(["--port-base=28600", "--nodes=0", "--store-members=3", ...others]);
  onTestFinished(() => cluster.remove());
  cluster.expectRepairs();
  const { pid } = await cluster.process("store-2");
  rmSync(join(cluster.dataDir, "data/store-2/wal"), { recursive: true });
  expect((await cluster.kubectl("create", "configmap", "meanwhile")).code).toBe(0);

  const event = async (): Promise<string | false> => {
    const { out } = await cluster.kubectl("get", "events", "-A", "--field-selector=reason=StoreMemberRepaired");
    return out.includes("Warning") && out;
  };
  expect(await eventually("the Event", event, 120_000)).toMatch(
    /store-2 had lost its data, and has returned as a new member/,
  );
  const problem = async (): Promise<boolean> =>
    (await keelson("status", "--data-dir", cluster.dataDir)).out.includes("has repaired damaged data");
  await eventually("the problem in status", problem, 60_000);
  expect(await cluster.process("store-2")).toMatchObject({ pid, ready: true });
});
