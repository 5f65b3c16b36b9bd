// Proves that a watch of the client library ends when its store is restored to revisions that the watch has already seen.
import { rmSync } from "node:fs";
import { open } from "node:fs/promises";
import { join } from "node:path";
import { api, connect } from "@keelson/client";
import { storepb } from "@keelson/wire";
import { expect, onTestFinished, test } from "vitest";
import { restoreMember } from "../../services/cli/src/commands/snapshot.ts";
import { freePorts } from "../harness/free-ports.ts";
import { loopbackUrls, StoreMembers } from "../harness/store-members.ts";
import { eventually, temporaryDirectory } from "./local-cluster.ts";
import { LossyRelay } from "./lossy-relay.ts";

test("a watch goes on after a restart, and ends after a restore that keeps the revisions", async () => {
  const directory = temporaryDirectory("client-restore");
  const urls = loopbackUrls(await freePorts(3));
  const members = new StoreMembers({ directory, token: "same", urlsOf: () => urls });
  const start = (): Promise<void> => {
    members.spawn(1, { cluster: [1] });
    return members.ready([1], 60_000);
  };
  await start();
  const relay = await LossyRelay.start(members.endpoint(1));
  const writer = connect({ endpoints: [members.endpoint(1)] });
  const watcher = connect({ endpoints: [relay.endpoint] });
  onTestFinished(async () => {
    for (const client of [writer, watcher]) client.close();
    relay.close();
    await members.stop();
    rmSync(directory, { recursive: true, force: true });
  });
  await writer.put("kept", "");
  const snapshot = join(directory, "snapshot.db");
  await using file = await open(snapshot, "w");
  for await (const { blob } of writer.stream(api.Maintenance.Snapshot, [{}])) await file.write(blob);
  await eventually("a lineage", async () => (await writer.call(storepb.History.Status, {})).lineageId !== "");

  const watch = watcher.watch("");
  await watch.ready;
  const changes = watch[Symbol.asyncIterator]();
  await writer.put("before the restart", "");
  expect((await changes.next()).value).toMatchObject({ key: "before the restart" });
  await members.end(1, "SIGKILL");
  await start();
  await writer.put("after the restart", "");
  expect((await changes.next()).value).toMatchObject({ key: "after the restart" });

  // The watcher comes back only when the restored store is past its revision.
  void relay.lose("requests");
  await members.end(1, "SIGKILL");
  const dataDir = members.dataDir(1);
  rmSync(dataDir, { recursive: true });
  const advertisePeerUrls = [members.peerUrl(1)];
  const member = { initialCluster: [{ name: "m1", peerUrls: advertisePeerUrls }], advertisePeerUrls, token: "same" };
  await restoreMember(snapshot, { ...member, dataDir, bumpRevision: 0, markCompacted: false });
  await start();
  for (const key of ["a", "b", "c"]) await eventually("a write", () => writer.put(key, ""));
  relay.reset();
  await expect(changes.next()).rejects.toMatchObject({
    code: "store.compacted",
    message: expect.stringContaining("was restored"),
  });
});
