// Waiting until controllers have done all that they will do, in order to observe a state and not a moment.
import { randomUUID } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import type { Context, ObjectOf } from "../../scenario.ts";

export type Reading = {
  readonly state: unknown;
  /** The statuses agree with the objects that they count, so the controllers have seen the last change. */
  readonly isCaughtUp: boolean;
};

const pollSeconds = 0.3;
/**
 * Upstream's controllers batch their work for up to a second, and can write a status before they act on it. Keelson
 * gets the same time, so that a late write is as likely to be seen.
 */
const holdSeconds = 3;
/** A state that never catches up is reported after this many equal readings. */
const equalReadingsMax = 300;

/** Reads until the state has caught up and then stays the same for a while. */
export async function settle(t: Context, read: () => Promise<Reading>): Promise<unknown> {
  let previous = await read();
  for (let equal = 0; equal < equalReadingsMax;) {
    const wasCaughtUp = previous.isCaughtUp;
    await t.sleep(wasCaughtUp ? holdSeconds : pollSeconds);
    const next = await read();
    equal = isDeepStrictEqual(next, previous) ? equal + 1 : 0;
    previous = next;
    if (equal > 0 && wasCaughtUp && next.isCaughtUp) return next.state;
  }
  throw new Error(`the state did not settle: ${JSON.stringify(previous.state)}`);
}

/** The distinct types and reasons of the Events about an object, once it has one with each of the `awaited` reasons. */
export async function eventReasons(t: Context, name: string, ...awaited: readonly string[]): Promise<unknown> {
  return settle(t, async () => {
    const events = t.events(name);
    return {
      state: [...new Set(events.map(({ type, reason }) => `${type} ${reason}`))].sort(),
      isCaughtUp: awaited.every((wanted) => events.some(({ reason }) => reason === wanted)),
    };
  });
}

type Condition = { readonly type: string; readonly status: string; readonly reason?: string | undefined };

export function conditionsOf(conditions: readonly Condition[] = []): Readonly<Record<string, string>> {
  return Object.fromEntries(conditions.map(({ type, status, reason }) => [type, words(status, reason)]));
}

export function words(...parts: readonly (string | number | false | undefined)[]): string {
  return parts.filter((part) => part !== undefined && part !== false && part !== "").join(" ");
}

/** Changes an annotation. Upstream's controllers otherwise notice some changes of other objects only much later. */
export function touch<K extends string>(t: Context, kind: K, name: string): Promise<ObjectOf<K>> {
  return t.patch(kind, name, { metadata: { annotations: { touched: randomUUID() } } });
}
