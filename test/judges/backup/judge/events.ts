// What people and clouds do to a cluster and its bucket. Each event leaves the cluster with a running shipper, unless the
// product has refused it one.
import { utf8 } from "@keelson/base";
import { holdsPrefix } from "@keelson/wire";
import { Bucket } from "./bucket.ts";
import { checkLatest, checkRestored } from "./checks.ts";
import type { RestoreRequest } from "./product.ts";
import { type Disk, keysOf, restoredDisk, type Store } from "./store.ts";
import { dayMs, type Machine, type World } from "./world.ts";

export type Event = (world: World) => Promise<void>;

const hourMs = 3_600_000;
const latest = { kind: "latest" } as const;

export const events: Readonly<Record<string, Event>> = {
  work: (world) => world.work(world.cluster, 1 + world.prng.below(4)),

  "days pass": async (world) => {
    const isIdle = world.prng.chance(0.3);
    for (let days = 1 + world.prng.below(7); days > 0; days--) {
      await world.pass(dayMs);
      await world.maintain();
      if (!isIdle) await world.work(world.cluster, 1);
    }
  },

  "keys and roles change": async (world) => {
    const { store } = world.cluster;
    store.disk.encryptionKey = `key ${world.unique()}`;
    store.apply(world.prng.chance(0.5) ? { auth: { roleAdd: { name: `role-${world.unique()}` } } } : { timeMark: {} });
    await world.pass(10_000);
    await world.work(world.cluster, world.prng.below(3));
  },

  "the bucket is down": async (world) => {
    world.bucket.fault = () => "down";
    await world.work(world.cluster, 1 + world.prng.below(3));
    perhapsCompact(world, world.cluster);
    if (world.prng.chance(0.3)) await restartStore(world);
    world.bucket.fault = () => undefined;
    if (world.cluster.shippers.length === 0) await world.ship(world.cluster);
  },

  "the bucket loses requests and answers": async (world) => {
    const { prng, bucket } = world;
    bucket.fault = () => (prng.chance(0.15) ? prng.pick(["down", "lost"] as const) : undefined);
    for (let round = 0; round < 2; round++) {
      await world.work(world.cluster, 2);
      await world.maintain();
    }
    bucket.fault = () => undefined;
  },

  "the shipper is killed for a while": async (world) => {
    world.cluster.shippers = [];
    await world.work(world.cluster, world.prng.below(4));
    perhapsCompact(world, world.cluster);
    if (world.prng.chance(0.5)) await restartStore(world);
    await world.ship(world.cluster);
  },

  "a second shipper starts": async (world) => {
    if (world.cluster.shippers.length === 1) await world.ship(world.cluster);
    await world.work(world.cluster, 2);
  },

  "the clock jumps": async (world) => {
    const { prng } = world;
    const errorMs = prng.pick([-1, 1]) * prng.pick([45_000 + hourMs / 30, hourMs, 3 * dayMs, 400 * dayMs]);
    world.clockErrorMs = world.clockErrorMs === 0 ? errorMs : 0;
    await world.pass(400);
    await world.work(world.cluster, 1 + prng.below(8));
  },

  "the disk is put back": async (world) => {
    const { cluster, prng } = world;
    const copy = cluster.store.copyDisk();
    await world.work(cluster, 1 + prng.below(3));
    const shippers = prng.chance(0.5) ? cluster.shippers : [];
    cluster.shippers = [];
    await world.pass(60_000);
    cluster.store = world.start(copy);
    await world.work(cluster, prng.below(6));
    perhapsCompact(world, cluster);
    cluster.shippers = shippers;
    if (shippers.length === 0) await world.ship(cluster);
  },

  "the volume is lost": async (world) => {
    const { prng } = world;
    const lost = world.cluster;
    const empty: Machine = { store: world.start(world.newDisk()), shippers: [] };
    // The shippers run on, and find the empty store at the same address.
    const machine = prng.chance(0.5) ? lost : empty;
    world.cluster = { store: lost.store, shippers: [] };
    machine.store = empty.store;
    for (let writes = prng.pick([0, 2, 40]); writes > 0; writes--) world.write(machine);
    perhapsCompact(world, machine);
    if (machine.shippers.length === 0) await world.ship(machine);
    world.others.push(machine);
    await world.settle();
    await checkLatest(world);
    world.others = world.others.filter((other) => other !== machine);
    if (prng.chance(0.7)) return recover(world, { moment: latest });
    world.cluster = { store: machine.store, shippers: [] };
    await takeOver(world);
  },

  "all is lost, and restored": async (world) => {
    const { prng, cluster } = world;
    const earlier = prng.pick(world.restorePoints.slice(-8));
    const name = `tag-${world.unique()}`;
    const tagged = world.held();
    cluster.store.apply({ put: { key: utf8(holdsPrefix + name), value: utf8(`{"revision":${tagged.revision}}`) } });
    await world.pass(400);
    await world.work(cluster, 1);
    world.bucket.fault = () => "down";
    await world.work(cluster, prng.below(3));
    cluster.shippers = [];
    world.bucket.fault = () => undefined;
    if (prng.chance(0.3)) {
      const moment = { kind: "tag", name } as const;
      checkRestored(world, await world.restore({ moment }), { what: "a tag", expected: tagged });
      return recover(world, { moment });
    }
    if (prng.chance(0.6)) return recover(world, { moment: latest });
    return recover(world, { moment: { kind: "revision", revision: earlier.revision }, timeline: earlier.timeline });
  },

  "a drill ships to the same bucket": async (world) => {
    const restored = await world.restore({ moment: latest, isBumped: true });
    if (typeof restored === "string") return;
    const identity = world.newIdentity(world.cluster.store.disk.identity.family);
    await runBeside(world, restoredDisk(world.product, restored, identity), dayMs);
  },

  "a copy of the disk is started": async (world) => {
    const copy = world.cluster.store.copyDisk();
    await world.work(world.cluster, world.prng.below(2));
    world.excuses.add("fork");
    await runBeside(world, copy, world.keepMs);
  },

  "a stranger is pointed at the bucket": async (world) => {
    const { product, prng } = world;
    const stranger: Machine = { store: world.start(world.newDisk()), shippers: [] };
    world.others.push(stranger);
    const nothing = (): void => undefined;
    const own = new Bucket({ product, nowMs: () => world.nowMs, onPut: nothing, onRemove: nothing });
    for (let restores = prng.below(3); restores > 0; restores--) {
      await world.ship(stranger, {}, own);
      await world.work(stranger, 1);
      await world.maintain();
      const restored = await world.restore({ moment: latest, isBumped: true }, own);
      if (typeof restored === "string") throw new Error(restored);
      const identity = world.newIdentity(stranger.store.disk.identity.family);
      Object.assign(stranger, { store: world.start(restoredDisk(product, restored, identity)), shippers: [] });
    }
    const isTakeover = prng.chance(0.2);
    if (await world.ship(stranger, { keepMs: dayMs, isTakeover })) world.excuses.add("rival");
    await world.work(stranger, 1);
    await world.settle();
    await world.pass(dayMs + hourMs);
    await world.settle();
  },

  "the others are stopped, and the cluster takes over": async (world) => {
    world.others = [];
    await takeOver(world);
  },

  "a file is damaged": async (world) => {
    const [file, object] = world.prng.pick([...world.bucket.objects]);
    world.bucket.objects.set(file, { ...object, bytes: object.bytes.subarray(0, -1) });
    world.excuses.add("damage");
  },

  "deleted versions are brought back": async (world) => {
    const { objects, deleted } = world.bucket;
    const share = world.prng.pick([0.3, 1]);
    for (const [file, object] of deleted) if (world.prng.chance(share)) objects.set(file, object);
    // A part of an old timeline may be back.
    world.excuses.add("rival");
  },

  "the bucket is emptied": async (world) => {
    world.others = [];
    world.bucket.objects.clear();
    world.bucket.deleted.clear();
    world.notices.length = 0;
    world.allowed.clear();
    world.allowed.add(world.cluster.store.disk.identity.family);
    await world.work(world.cluster, world.prng.below(2));
    await world.settle();
    // A shipper learns of the loss only at its next round of maintenance.
    world.restorePoints.length = 0;
    await world.pass(400);
    if (world.notices.length === 0) world.find("an emptied location was begun again silently", "there is no notice");
  },
};

function perhapsCompact({ prng }: World, { store }: Machine): void {
  if (prng.chance(0.6)) store.compact(prng.chance(0.7));
}

async function restartStore(world: World): Promise<void> {
  const { store } = world.cluster;
  await store.state.flush();
  world.cluster.store = world.start(store.disk);
}

async function takeOver(world: World): Promise<void> {
  world.cluster.shippers = [];
  await world.ship(world.cluster, { isTakeover: true });
  await world.settle();
  if (world.others.length === 0) world.excuses.delete("rival");
}

/** Starts another store that ships to the bucket while the cluster runs, busy or idle. */
async function runBeside(world: World, disk: Disk, keepMs: number): Promise<void> {
  const { prng } = world;
  const other: Machine = { store: world.start(disk), shippers: [] };
  world.excuses.add("rival");
  world.others.push(other);
  await world.ship(other, { keepMs });
  await world.pass(400);
  await world.work(world.cluster, prng.below(3));
  await world.work(other, 1 + prng.below(3));
  await world.settle();
  await world.work(other, 1);
  if (prng.chance(0.5)) world.others = world.others.filter((machine) => machine !== other);
}

/** The cluster is restored as three members, of which the third comes when the others have long been shipping. */
async function recover(world: World, wanted: RestoreRequest): Promise<void> {
  const { product } = world;
  // People who are asked for a timeline give the right one, and go further back if they must.
  const fallbacks = world.restorePoints
    .slice(-40)
    .reverse()
    .map(({ revision, timeline }): RestoreRequest => ({ moment: { kind: "revision", revision }, timeline }));
  for (const request of [wanted, ...fallbacks]) {
    const restored = await world.restore({ ...request, isBumped: true });
    if (typeof restored === "string") continue;
    const { point, clusterId } = restored;
    const parent = writerOf(world, point.timeline);
    const identity = world.newIdentity((parent ?? world.cluster.store).disk.identity.family);
    world.cluster = { store: world.start(restoredDisk(product, restored, identity)), shippers: [] };
    const { moment } = request;
    if (moment.kind === "tag" && !keysOf(world.cluster.store.state).includes(moment.name))
      world.find("the tag that was restored to is missing", moment.name);
    if (!(await world.ship(world.cluster))) world.find("a restored store was refused its parent's location", "");
    await world.settle();
    const again = moment.kind === "tag" ? moment : ({ kind: "revision", revision: point.revision } as const);
    const third = await world.restore({ moment: again, timeline: point.timeline, isBumped: true });
    if (typeof third !== "string" && third.clusterId !== clusterId)
      world.find("a member that was restored later got another cluster ID", `revision ${point.revision}`);
    return;
  }
  world.cluster = { store: world.start(world.newDisk()), shippers: [] };
  await takeOver(world);
}

/** The store that took the last base of the timeline with that label. */
function writerOf({ bucket }: World, label: string): Store | undefined {
  const [number = "", store = ""] = label.split("-");
  const prefix = `keelson-t${number.padStart(4, "0")}-${store}`;
  return [...bucket.objects].findLast(([file]) => file.startsWith(prefix) && file.includes("-base-"))?.[1].writer;
}
