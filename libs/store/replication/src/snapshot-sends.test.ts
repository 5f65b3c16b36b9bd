// Proves that a follower needs only one snapshot, although writes go on and the core asks again during the transfer.
import { utf8 } from "@keelson/base";
import { expect, test } from "vitest";
import { ids, newWorlds, type World } from "../test/raft-world.ts";

const newWorld = newWorlds();

async function write(world: World, count: number): Promise<void> {
  for (let i = 0; i < count; i++) {
    await world.done(world.leader().propose(utf8(`entry ${i}`)));
    await world.clock.advance(20);
  }
}

test("the log is kept after a snapshot that outlasts its leader's term", async () => {
  const world = newWorld();
  await world.startAll({ snapshotCount: 10, snapshotCatchupEntries: 2 });
  const leader = world.leader();
  const { memberId } = leader.status();
  const [away = 0n, other = 0n] = ids.filter((id) => id !== memberId);
  world.kill(away);
  await write(world, 60);

  const machine = world.state(away);
  const install = machine.installSnapshot.bind(machine);
  const arrived = Promise.withResolvers<void>();
  machine.installSnapshot = (position, chunks) => arrived.promise.then(() => install(position, chunks));
  await world.start(away);
  await write(world, 30);
  await world.done(leader.transferLeadership(other));
  await world.clock.advance(200);
  await world.done(world.group(other).transferLeadership(memberId));
  await world.clock.advance(200);
  await write(world, 60);
  arrived.resolve();
  await write(world, 30);
  await world.converge();
  expect(machine.snapshots).toBe(1);
});
