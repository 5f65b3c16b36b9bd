// Lets a plan over very many objects give way to other work, such as the renewal of the leader's Lease.
import type { ControllerSpec, Yielding } from "@keelson/api";
import { runToEnd } from "@keelson/base";
import { objectsPerYield } from "../limits.ts";

/** Calls `visit` for each item, and yields after every `perYield` of them. */
export function* forEachYielding<T>(
  items: Iterable<T>,
  visit: (item: T) => unknown,
  perYield = objectsPerYield,
): Yielding<void> {
  let count = 0;
  for (const item of items) {
    visit(item);
    if (++count % perYield === 0) yield;
  }
}

export function* filterYielding<T>(items: Iterable<T>, keep: (item: T) => boolean): Yielding<T[]> {
  const kept: T[] = [];
  yield* forEachYielding(items, (item) => keep(item) && kept.push(item));
  return kept;
}

/** Both forms of a plan, for a `ControllerSpec`. */
export function yieldingPlan(
  planYielding: NonNullable<ControllerSpec["planYielding"]>,
): Pick<ControllerSpec, "plan" | "planYielding"> {
  return { plan: (view, key, context) => runToEnd(planYielding(view, key, context)), planYielding };
}
