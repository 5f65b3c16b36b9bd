// What an exact list does about objects whose version of that revision `keelson forget` has erased. No client may take them
// for empty objects, or for absent ones without having asked for that.
import { failure, type FailureStatus } from "@keelson/api";
import { displayName, lostText, refOfKey } from "@keelson/history";
import { flag } from "@keelson/rest";
import type { RequestContext } from "../request/request-context.ts";
import type { Page } from "./read-state.ts";
import type { ObjectSelector } from "./selectors.ts";

const namedObjectsMax = 3;

/** Returns the list's failure, or adds a warning if the client has asked with `skipErased` for the other objects. */
export function judgeErased(
  context: RequestContext,
  { erased = [] }: Page,
  { topic }: ObjectSelector,
): FailureStatus | undefined {
  if (erased.length === 0) return undefined;
  const names = erased
    .slice(0, namedObjectsMax)
    .flatMap((key) => refOfKey(key) ?? [])
    .map(displayName);
  const more = erased.length > names.length ? ` and ${erased.length - names.length} more` : "";
  const problem = `the contents of ${names.join(", ")}${more} at that revision ${lostText.erased}`;
  const isOne = topic.by === "key" && !topic.key.endsWith("/");
  // Not 410: from that a kubelet concludes that a deleted volume has left the history, and removes its data.
  if (isOne || !flag(context.query, "skipErased")) return failure(409, "Conflict", problem);
  context.warnings.push(`left out of the list: ${problem}`);
  return undefined;
}
