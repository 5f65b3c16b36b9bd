// Proves that the calls of `keelson/testing` pass over no wrong option in silence. None of them starts a cluster.
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { startCluster, TestCluster } from "./test-cluster.ts";

/** Its server is no URL, so a call fails before it sends anything. */
const cluster = new TestCluster({ kubeconfig: "", server: "", ca: "", token: "", pid: 0, logFile: "" });

test("startCluster rejects what it would ignore", async () => {
  await expect(startCluster({ node: 3 } as never)).rejects.toThrow(
    new TypeError('startCluster has no option "node". Did you mean "nodes"?'),
  );
  await expect(startCluster(3 as never)).rejects.toThrow("must be an object");
});

test("tag rejects a missing name, which would be stored as the word undefined", async () => {
  await expect(cluster.tag(undefined as never)).rejects.toThrow("needs a name");
});

test("saveHistory rejects an unknown or empty option", async () => {
  const file = join(tmpdir(), "unwritten.jsonl.gz");
  for (const options of [{ from: "deployed" }, { since: "" }, { since: undefined }])
    await expect(cluster.saveHistory(file, options)).rejects.toThrow(
      /no option "from"|"since" of saveHistory is empty/,
    );
  await expect(cluster.saveHistory(file, "deployed" as never)).rejects.toThrow("must be an object");
});
