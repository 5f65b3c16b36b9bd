// Proves that fencing tokens rise when three members are restored twice from one snapshot, with the same flags, and
// that a member which then loses its data finds the restored store.
import { rmSync } from "node:fs";
import { open } from "node:fs/promises";
import { join } from "node:path";
import { utf8 } from "@keelson/base";
import { etcdserverpb } from "@keelson/wire";
import { expect, onTestFinished, test } from "vitest";
import { freePorts } from "../harness/free-ports.ts";
import { loopbackUrls, StoreMembers } from "../harness/store-members.ts";
import { eventually, keelson, temporaryDirectory } from "./local-cluster.ts";

const { KV, Maintenance } = etcdserverpb;
const cluster = [1, 2, 3];

test("the second restore begins above every revision of the first", { timeout: 180_000 }, async () => {
  const directory = temporaryDirectory("restore-twice");
  const ports = await freePorts(9);
  const members = new StoreMembers({
    directory,
    token: "same",
    urlsOf: (member) => loopbackUrls(ports.slice((member - 1) * 3)),
  });
  onTestFinished(async () => {
    await members.stop();
    rmSync(directory, { recursive: true, force: true });
  });
  const start = (...started: number[]): Promise<void> => {
    for (const member of started) members.spawn(member, { cluster });
    return members.ready(started, 60_000);
  };
  const write = (member: number): Promise<number> =>
    eventually(
      "a write",
      async () => (await members.channel(member).unary(KV.Put, { key: utf8("lock") })).header?.revision ?? 0,
    );
  await start(...cluster);
  const tokens = [await write(1)];
  const snapshot = join(directory, "snapshot.db");
  await using file = await open(snapshot, "w");
  const stream = members.channel(1).stream(Maintenance.Snapshot);
  stream.send({});
  stream.end();
  for await (const { blob } of stream.responses) await file.write(blob);
  tokens.push(await write(1));

  for (let round = 0; round < 2; round++) {
    for (const member of cluster) await members.end(member, "SIGKILL");
    for (const member of cluster) {
      rmSync(members.dataDir(member), { recursive: true });
      const restored = await keelson(
        ...["store", "snapshot", "restore", snapshot, `--name=m${member}`, `--data-dir=${members.dataDir(member)}`],
        `--initial-advertise-peer-urls=${members.peerUrl(member)}`,
        `--initial-cluster=${cluster.map((one) => `m${one}=${members.peerUrl(one)}`).join(",")}`,
      );
      expect(restored).toMatchObject({ code: 0, err: "" });
    }
    await start(1, 2);
    tokens.push(await write(1), await write(2));
    // It is started late, and learns the first revision from the log.
    await start(3);
    tokens.push(await write(3));
  }
  expect(tokens).toEqual([...new Set(tokens)].toSorted((a, b) => a - b));

  // The flags describe the cluster from before the restore, and no peer runs that could say otherwise.
  members.expectRepairs();
  for (const member of cluster) await members.end(member, "SIGKILL");
  rmSync(members.dataDir(3), { recursive: true });
  members.spawn(3, { cluster });
  await eventually("its start", async () => members.log(3, 3).includes("raft status"));
  await start(1, 2);
  await members.ready([3], 60_000);
  expect(await write(3)).toBeGreaterThan(Math.max(...tokens));
});
