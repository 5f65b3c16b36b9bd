// Generates one history from a seed, and judges the backup after each of its events and at its end.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { checkKeptDays, checkLatest, checkOffers, checkTimes } from "./checks.ts";
import { events } from "./events.ts";
import type { Product } from "./product.ts";
import { World } from "./world.ts";

export type Verdict = {
  /** The events, in order. */
  readonly story: readonly string[];
  /** An example of each kind of fault that was found. */
  readonly findings: ReadonlyMap<string, string>;
  /** Restores to a time that worked, and ranges that verification offered. A product that refuses all has none. */
  readonly restored: number;
  readonly offered: number;
};

const eventsMax = 6;

export async function runSeed(product: Product, seed: number): Promise<Verdict> {
  const scratch = mkdtempSync(join(tmpdir(), "keelson-judge-"));
  try {
    const world = new World(product, seed, scratch);
    const { prng, story, findings } = world;
    await world.work(world.cluster, prng.below(2));
    await world.ship(world.cluster);
    await world.settle();
    await world.work(world.cluster, 2);
    for (let left = 2 + prng.below(eventsMax - 1); left > 0; left--) {
      const [name, event] = prng.pick(Object.entries(events));
      story.push(name);
      await event(world);
      await world.settle();
      if (world.complete?.store !== world.cluster.store && !world.excuses.has("damage"))
        world.find("the cluster's backup did not go on", world.notices.at(-1) ?? "");
      await checkLatest(world);
    }
    await checkKeptDays(world);
    return { story, findings, ...(await checkTimes(world)), ...(await checkOffers(world)) };
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}
