// Finds the revision that was current at a given time, by binary search over the request times that revisions record.
import { text } from "@keelson/base";
import type { ConnectedEtcdClient, WriteCause } from "@keelson/feeds";
import { storedRevisions } from "../stored-revisions.ts";

/** How many revisions without a time (written by direct store clients) are skipped. */
const neighboursMax = 60;

/** 0 when the history does not go back that far. */
export async function revisionAt(client: ConnectedEtcdClient, timeMs: number): Promise<number> {
  let [before, after] = [0, (await client.revision()) + 1];
  while (after - before > 1) {
    const middle = Math.floor((before + after) / 2);
    const [atMs = 0] = await timesFrom(client, middle, Math.min(after - middle, neighboursMax));
    if (atMs <= timeMs) before = middle;
    else after = middle;
  }
  // It only has to be retained: its writer may have recorded no time.
  return (await storedRevisions(client, [before])).length === 0 ? 0 : before;
}

/** The times of the first retained revisions, from `from` on, that have one. */
async function timesFrom(client: ConnectedEtcdClient, from: number, count: number): Promise<readonly number[]> {
  const revisions = Array.from({ length: count }, (_, index) => from + index);
  return (await storedRevisions(client, revisions)).flatMap(({ cause }) =>
    cause.length === 0 ? [] : ((JSON.parse(text(cause)) as WriteCause).at ?? []),
  );
}
