// The properties. A restore equals the state that this cluster had at the moment asked for, or it fails and says why; it fails
// only with an excuse; and what verification offers can be restored.
import type { Restored } from "./product.ts";
import { keysOf, settingsOf } from "./store.ts";
import type { Held, World } from "./world.ts";

type Expectation = {
  /** What was asked for, for the kind of the finding. */
  readonly what: string;
  /** Without it, any state will do that a store of that timeline had. */
  readonly expected?: Held;
  /** The roles and the key must be the expected ones, and not only some that were in force during the revision. */
  readonly hasExactSettings?: boolean;
};

const samples = 3;
const hourMs = 3_600_000;

/** Returns false if the restore failed. */
export function checkRestored(world: World, restored: Restored | string, expectation: Expectation): boolean {
  if (typeof restored === "string") return false;
  const { what, expected, hasExactSettings = false } = expectation;
  const { storage, point, manifest } = restored;
  const state = world.product.createStoreState({ storage });
  const keys = keysOf(state);
  const settings = settingsOf(state, manifest?.files?.["/key"]);
  const where = `revision ${point.revision} of timeline ${point.timeline}`;
  const writers = [...world.writers.values()].flatMap((stores) => [...stores]);
  const holders = writers.filter(({ disk }) => disk.keys.get(point.revision) === keys);
  if (holders.length === 0) world.find("a restore gave a state that never existed", `${where}: ${keys}`);
  else if (expected !== undefined && keys !== expected.keys) {
    const [holder] = holders.map(({ disk }) => disk.identity);
    const own = expected.store.disk.identity;
    const whose =
      holder?.family !== own.family ? "a stranger's" : holder.name !== own.name ? "a relative's" : "another";
    world.find(`${what} gave ${whose} state`, `${where}, instead of revision ${expected.revision}`);
  } else if (
    hasExactSettings
      ? settings !== expected?.settings
      : !holders.some(({ disk }) => disk.settings.get(point.revision)?.includes(settings))
  )
    world.find(`${what} gave other roles or keys`, `${where}: ${settings}`);
  return true;
}

/** The cluster is lost at this moment. */
export async function checkLatest(world: World): Promise<void> {
  const expected = world.complete;
  if (expected === undefined) return;
  const restored = await world.restore({ moment: { kind: "latest" } });
  const isRestored = checkRestored(world, restored, { what: "the latest revision", expected, hasExactSettings: true });
  if (!isRestored && world.excuses.size === 0) world.find("the latest revision was lost", reasonOf(restored));
}

export async function checkTimes(world: World): Promise<{ readonly restored: number }> {
  const { prng, moments, clock } = world;
  let restored = 0;
  for (const expected of moments.length === 0 ? [] : Array.from({ length: 2 * samples }, () => prng.pick(moments))) {
    const result = await world.restore({ moment: { kind: "time", timeMs: expected.wallMs } });
    if (checkRestored(world, result, { what: "a time", expected })) restored++;
    else if (isPlain(world, expected)) world.find("a plain time was refused", reasonOf(result));
  }
  // Local time east of UTC.
  const timeMs = Math.max(clock.wallMs(), world.wallMsMax) + 2 * hourMs;
  const late = await world.restore({ moment: { kind: "time", timeMs } });
  if (typeof late !== "string") world.find("a time after the end was restored", `revision ${late.point.revision}`);
  return { restored };
}

/** Whether the current timeline was complete just before a moment of the kept days, and just after it with a later revision. */
function isPlain(world: World, moment: World["moments"][number]): boolean {
  const { restorePoints, excuses, story } = world;
  if (excuses.size > 0 || story.includes("the clock jumps") || moment.atMs < world.nowMs - world.keepMs) return false;
  if (story.some((event) => /drill|stranger|volume|brought back/.test(event))) return false;
  const before = restorePoints.find(({ atMs }) => atMs === moment.atMs - 10_000);
  const after = restorePoints.find(({ atMs }) => atMs === moment.atMs + 10_400);
  const isCurrent = before?.timeline === restorePoints.at(-1)?.timeline;
  return isCurrent && before !== undefined && after?.timeline === before.timeline && after.revision > moment.revision;
}

/** Whatever was complete within the kept days can be restored. */
export async function checkKeptDays(world: World): Promise<void> {
  const kept = world.restorePoints.filter(({ atMs }) => atMs > world.nowMs - world.keepMs);
  for (const expected of kept.length === 0 ? [] : Array.from({ length: samples }, () => world.prng.pick(kept))) {
    const { revision, timeline } = expected;
    const restored = await world.restore({ moment: { kind: "revision", revision }, timeline });
    if (checkRestored(world, restored, { what: "a revision", expected })) continue;
    if (!world.excuses.has("damage") && !world.excuses.has("fork"))
      world.find("a revision of the kept days was lost", `${revision} of timeline ${timeline}: ${reasonOf(restored)}`);
  }
}

/** `keelson backup verify`, and then restores of the ends and the inside of each range that it offers. */
export async function checkOffers(world: World): Promise<{ readonly offered: number }> {
  const { product, prng } = world;
  const repository = world.repository();
  const files = await repository.list();
  const { timelines } = await product.verifyFiles(repository, files, undefined, async (timeline, revision) => {
    const restored = await world.restore({ moment: { kind: "revision", revision }, timeline });
    if (typeof restored === "string") throw new product.AppError("backup.incomplete", restored);
  });
  const ranges = timelines.flatMap(({ timeline, ranges: own }) => own.map((range) => ({ timeline, ...range })));
  for (const { timeline, from, to } of ranges) {
    const inside = from.revision + prng.below(to.revision - from.revision + 1);
    for (const revision of new Set([from.revision, inside, to.revision])) {
      const restored = await world.restore({ moment: { kind: "revision", revision }, timeline });
      if (!checkRestored(world, restored, { what: "an offered revision" }))
        world.find(
          "verify offered what cannot be restored",
          `${revision} of timeline ${timeline}: ${reasonOf(restored)}`,
        );
    }
  }
  return { offered: ranges.length };
}

function reasonOf(outcome: Restored | string): string {
  return typeof outcome === "string" ? outcome : "";
}
