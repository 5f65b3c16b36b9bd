// A watch that is read while it runs, event by event.
import assert from "node:assert/strict";
import type { TestContext, WatchEvent } from "./test-context.ts";

export type Watched = {
  readonly metadata: { readonly name: string; readonly resourceVersion: string };
};

export type LiveWatch<T> = {
  /** Fails if the watch ends, or is silent for a minute. */
  next(): Promise<WatchEvent<T>>;
  close(): Promise<void>;
};

/** The watch has begun when this resolves, and ends with the test. `path` is one that `TestContext.read` takes. */
export async function openWatch<T extends Watched>(
  context: TestContext,
  path: string,
  query = "",
): Promise<LiveWatch<T>> {
  const lines = await context.api.lines(`${context.at(path)}?watch=true&${query}`);
  const close = async (): Promise<void> => void (await lines.return());
  context.atEnd(close);
  return {
    close,
    next: async () => {
      const { value, done } = await lines.next();
      if (done === true) throw new Error(`the watch of ${path} ended`);
      return JSON.parse(value) as WatchEvent<T>;
    },
  };
}

/** Asserts the next event. For a deleted object only the name is compared. */
export async function sees<T extends Watched>(watch: LiveWatch<T>, type: string, object: T): Promise<void> {
  const event = await watch.next();
  assert.deepEqual([event.type, event.object.metadata.name], [type, object.metadata.name]);
  if (type !== "DELETED") assert.deepEqual(event.object, object);
}
