// Proves that a purge leaves no earlier entry in a member's WAL files, and loses none.
import { byteString, utf8 } from "@keelson/base";
import { expect, test } from "vitest";
import { ids, newWorlds, type World } from "../test/raft-world.ts";

const newWorld = newWorlds();

async function walOf(world: World, id: bigint): Promise<string> {
  const disk = world.disk(id);
  let contents = "";
  for (const name of await disk.list("/wal")) {
    const file = await disk.open(`/wal/${name}`);
    contents += byteString(await file.read(0, await file.size()));
    await file.close();
  }
  return contents;
}

test("members purge their logs under writes, and restart with every entry", async () => {
  const world = newWorld();
  await world.startAll();
  await world.done(world.leader().propose(utf8("the password")));
  await world.converge();
  for (const id of ids) {
    expect(await walOf(world, id)).toContain("the password");
    const copy = await world.disk(id).open("/wal/torn.broken", { create: true });
    await copy.write(utf8("the password"), 0);
    await copy.close();
    world.slow.set(id, 5 * Number(id));
  }
  const purges = Promise.all(ids.map((id) => world.group(id).purgeLog()));
  for (let i = 0; i < 50; i++) await world.done(world.leader().propose(utf8(`entry ${i}`)));
  expect(await world.done(purges)).toEqual([true, true, true]);
  world.slow.clear();
  for (const id of ids) world.kill(id);
  await world.startAll();
  await world.done(world.leader().propose(utf8("after the restart")));
  await world.converge();
  for (const id of ids) {
    expect(await walOf(world, id)).not.toContain("the password");
    expect(world.state(id)).toMatchObject({ commands: { length: 52 }, snapshots: 0 });
  }
});

test("a follower that is down does not delay a purge, and returns by a snapshot", async () => {
  const world = newWorld();
  await world.startAll();
  const away = world.follower().status().memberId;
  world.kill(away);
  await world.done(world.leader().propose(utf8("the password")));
  expect(await world.done(world.leader().purgeLog())).toBe(true);
  await world.start(away);
  await world.converge();
  expect(world.state(away).snapshots).toBe(1);
});

test("a purge waits for entries that are not committed, until the member stops", async () => {
  const world = newWorld();
  await world.startAll();
  const leader = world.leader();
  const { memberId } = leader.status();
  for (const id of ids) if (id !== memberId) world.kill(id, false);
  leader.propose(utf8("not committed")).catch(() => undefined);
  await world.clock.advance(20);
  const purge = leader.purgeLog();
  await world.clock.advance(2_000);
  await world.done(leader.stop());
  expect(await world.done(purge)).toBe(false);
  expect(await walOf(world, memberId)).toContain("not committed");
});
