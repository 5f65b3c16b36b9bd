// Proves that `keelson certs rotate-ca` replaces the keys of a running local cluster, which then rejects the old ones and works.
import { copyFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { keelson, runCommand, smallControlPlane, startLocalCluster } from "./local-cluster.ts";

test("a running local cluster gets new CAs", async () => {
  const cluster = await startLocalCluster([...smallControlPlane, "--nodes=1"]);
  try {
    const old = join(cluster.dataDir, "old-kubeconfig");
    copyFileSync(join(cluster.dataDir, "kubeconfig"), old);
    const rotated = await keelson("certs", "rotate-ca", "--data-dir", cluster.dataDir, "--token-grace=0");
    expect(rotated).toMatchObject({ code: 0, err: "" });
    const refused = await runCommand("kubectl", ["--kubeconfig", old, "get", "namespaces"]);
    expect(refused.err).toMatch(/Unauthorized|logged in|Forbidden.*anonymous/);
    await cluster.kubectl("create", "deployment", "web", "--image=web");
    expect(await cluster.kubectl("rollout", "status", "deployment/web", "--timeout=90s")).toMatchObject({ code: 0 });
  } finally {
    await cluster.remove();
  }
}, 300_000);
