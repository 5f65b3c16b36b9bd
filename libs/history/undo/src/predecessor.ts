// People change an object by deleting it and creating it again, often in two commands. Taking back the creation alone
// would leave them with no object at all, so it counts as a change of the deleted one.
import type { JsonObject } from "@keelson/api";
import { ReferenceGraph } from "@keelson/findings";
import {
  commandGapMs,
  isByHelm,
  isResource,
  type LoadedChange,
  type ObjectRef,
  type Reader,
  resourceName,
  uidOf,
  withheldError,
} from "@keelson/history";
import { deletionOf } from "./deletion.ts";
import { mayBeReplaced } from "./earlier-object.ts";
import { isByUndo } from "./reason.ts";
import { runsOnce } from "./restorable.ts";

/** The object that had the name before a creation. */
export type Predecessor = {
  readonly object: JsonObject;
  /** The revision in which its deletion was requested. */
  readonly deletedIn: number;
  /** The deletion and the creation are one change, and an undo takes back both. */
  readonly isReplaced: boolean;
};

/**
 * Returns undefined if no readable object had the name, or if a controller or an undo deleted it. Throws AppError
 * `history.forbidden` if the creation may have replaced an object that is withheld.
 */
export async function predecessorOf(reader: Reader, creation: LoadedChange): Promise<Predecessor | undefined> {
  const { key, ref, revision, timeMs } = creation.row;
  const earlier = reader.at(revision - 1);
  const [removal] = await earlier.load([...earlier.changesOf(key).take(1)]);
  const previous = reader.index.previousOf(creation.row);
  const mayBeReplacement = previous?.isByComponent === false && timeMs - previous.timeMs <= commandGapMs;
  if (removal === undefined && mayBeReplacement && (await reader.expects(previous))) throw withheldError("this undo");
  if (removal?.row.type !== "delete") return undefined;
  const deletion = await deletionOf(earlier, ref, uidOf(removal.before));
  if (deletion?.before === undefined || deletion.row.isByComponent || isByUndo(deletion)) return undefined;
  // A recording does not know when the changes happened that it found after a gap.
  const isRecent = timeMs - removal.row.timeMs <= commandGapMs && creation.cause.authorFrom !== "list";
  // Helm's records would not match an object of an uninstalled release, and the undo of an undo must delete again.
  const standsAlone = isByHelm(creation) || isByUndo(creation) || runsOnce(ref) || !mayBeReplaced(ref);
  return { object: deletion.before, deletedIn: deletion.row.revision, isReplaced: isRecent && !standsAlone };
}

/** An object that a command has created, with the command's changes of it. */
export type Creation = {
  readonly ref: ObjectRef;
  readonly own: readonly LoadedChange[];
  readonly predecessor: Predecessor | undefined;
};

/**
 * Some objects never count as replaced, such as claims. If a Deployment returned to its predecessor while its claim was deleted, the
 * cluster would be in a state that it never had. So then none of the command's creations counts as replaced, and all are deleted.
 */
export function consistently(creations: readonly Creation[]): readonly Creation[] {
  const objects = creations.flatMap(({ ref, predecessor }) =>
    predecessor?.isReplaced === true ? { ref, object: predecessor.object } : [],
  );
  if (objects.length === 0) return creations;
  const graph = new ReferenceGraph({ objects, reads: [], nowMs: 0 });
  const isNeeded = (ref: ObjectRef): boolean =>
    graph.usersOf(ref).uses.some(({ why }) => why !== "mentions") ||
    objects.some((one) => (isResource(ref, "namespaces") ? one.ref.namespace : resourceName(one.ref)) === ref.name);
  if (!creations.some(({ ref, predecessor }) => predecessor?.isReplaced === false && isNeeded(ref))) return creations;
  return creations.map((one) => ({
    ...one,
    predecessor: one.predecessor && { ...one.predecessor, isReplaced: false },
  }));
}
