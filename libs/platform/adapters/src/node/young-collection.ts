// Forces a young-generation collection. V8 accounts for external memory late: a few hundred bytes of heap can retain a
// megabyte of dead buffers, and it collects only after many have accumulated.
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

/**
 * Returns a function that frees short-lived memory. A call takes a few milliseconds, less when more of it is garbage.
 */
export function createYoungCollection(): () => void {
  setFlagsFromString("--expose-gc");
  const collect = runInNewContext("gc") as (options: { readonly type: "minor" }) => void;
  return () => {
    forced.count++;
    collect({ type: "minor" });
  };
}

const forced = { count: 0 };

/** The number of collections that were forced since the last call. */
export function takeYoungCollections(): number {
  const { count } = forced;
  forced.count = 0;
  return count;
}
