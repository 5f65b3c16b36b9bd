// Proves that a member answers without waiting for its own slow disk, and that what it stores or reports never gets ahead
// of its log.
import { utf8 } from "@keelson/base";
import { describe, expect, test } from "vitest";
import { newWorlds } from "../test/raft-world.ts";

const newWorld = newWorlds();
const syncMs = 400;

describe.each(["leader", "follower"] as const)("a %s with a slow disk", (role) => {
  async function slowMember() {
    const world = newWorld();
    await world.startAll();
    await world.clock.advance(1_000);
    const group = world[role]();
    const id = group.status().memberId;
    world.slow.set(id, syncMs);
    return { world, group, id, machine: world.state(id) };
  }

  test("answers a write and a linearizable read before its own sync", async () => {
    const { world, group, machine } = await slowMember();
    await world.done(group.propose(utf8("own")), syncMs / 4);
    await world.done(world.leader().propose(utf8("other")), syncMs / 4);
    await world.done(group.linearizable(), syncMs / 4);
    expect(machine.commands).toEqual(["own", "other"]);
  });

  test("stores its state only after its log, and so starts again after a power cut", async () => {
    const { world, group, id, machine } = await slowMember();
    await world.done(group.propose(utf8("first")));
    await world.done(machine.flush());
    await world.done(group.propose(utf8("second")));
    void machine.flush();
    await world.clock.advance(syncMs / 4);
    expect(machine.durable.commands).toEqual(["first"]);

    world.kill(id);
    world.slow.delete(id);
    await world.start(id);
    await world.converge();
    expect(machine.commands).toEqual(["first", "second"]);
  });

  test("is not taken for an older copy after it has lost entries that it had applied", async () => {
    const { world, group, id, machine } = await slowMember();
    world.slow.set(id, 60_000);
    await world.done(group.propose(utf8("unsynced")));
    await world.clock.advance(5_000);
    world.kill(id);
    world.slow.delete(id);
    await world.start(id);
    await world.converge();
    expect(machine.commands).toEqual(["unsynced"]);
  });

  test("changes its membership only after its own sync", async () => {
    const { world, group } = await slowMember();
    const member = { id: 4n, name: "", peerUrls: ["http://peer-4"], clientUrls: [], isLearner: true };
    const added = group.proposeMemberChange({ kind: "add", member });
    await world.clock.advance(syncMs / 2);
    expect(world.idsOf(group)).not.toContain(4n);
    await world.done(added);
    expect(world.idsOf(group)).toContain(4n);
  });
});
