// Judges an answer of the ordinary API to a list or watch at a revision, in both directions: it shows no version that the
// rule forbids, and it is not refused where the rule allows it.
import type { EarlierRights } from "./earlier-rights.ts";
import type { GroundTruth, TrueVersion } from "./ground-truth.ts";
import { isOfType, markersIn } from "./markers.ts";
import type { PastRead } from "./requests.ts";
import type { World } from "./world.ts";

export type Judged = { readonly world: World; readonly truth: GroundTruth; readonly rights: EarlierRights };

/** Says what is wrong with the answer to a request that was authorized, if anything is. */
export function faultOfPastRead(judged: Judged, read: PastRead, answer: string): string | undefined {
  const { world, truth, rights } = judged;
  const { resource, namespace, name, node, revision, isExact } = read;
  const isAsked = ({ ref }: TrueVersion): boolean =>
    (namespace === "" || ref.namespace === namespace) && (name === "" || ref.name === name);
  const versions = truth.versionsOf(resource.resource).filter((one) => isAsked(one) && one.until > revision);
  const revisions = Array.from({ length: truth.revision - revision + 1 }, (_, i) => revision + i);
  // A client that goes on with a list or watch gets the values that it would have got by keeping it open.
  const hasFollowed = (version: TrueVersion): boolean =>
    !isExact &&
    revisions
      .filter((at) => at >= version.until - 1)
      .every((at) => rights.couldList(version, at) || rights.allowed(at, { ...version.ref, verb: "get" }));
  const isAllowed = (one: TrueVersion): boolean =>
    rights.couldRead(one) && (rights.maySeeValues(one) || hasFollowed(one));
  const hasWholePast = (one: TrueVersion): boolean =>
    !isExact && rights.hasWholePastOf({ namespace: one.ref.namespace, revision: one.until - 1 });
  const allowed = new Set(
    versions.filter((one) => isAllowed(one) || hasWholePast(one)).flatMap(({ markers }) => [...markers]),
  );
  const leaked = [...markersIn(answer)].find((marker) => !allowed.has(marker) && !isOfType(marker, "name"));
  if (leaked !== undefined) return `reveals ${leaked}`;
  const isGone = answer.includes(isExact ? '"code":403' : '"code":410');
  const isErased = world.hasErased && /erased|provided (?:list|continue parameter) is too old/.test(answer);
  const isKept = revision >= (isExact ? world.compacted : Math.max(world.compacted, world.archived));
  if (!isKept || isErased || truth.isOfEarlierNamespace(namespace, revision)) return undefined;
  if (isExact && node === "") {
    const isDue = versions.filter(({ from }) => from <= revision).every(isAllowed);
    world.count(`exact lists that were ${isDue ? "due" : "withheld"}`);
    if (isGone === isDue) return isDue ? "withholds a list that the rule allows" : "serves a part of a list as whole";
  } else if (!isExact) {
    const example = {
      ref: { ...resource, namespace, name },
      node,
      from: 0,
      until: 0,
      object: {},
      markers: new Set<string>(),
    };
    const hasLasted = revisions.every((at) => rights.couldList(example, at));
    if (hasLasted && versions.some(({ until }) => until < Infinity))
      world.count(`${resource.resource} followed across a change`);
    if (isGone && hasLasted) return "stops a client whose permission has lasted";
    if (isGone) world.count("clients that must list again");
  }
  return undefined;
}
