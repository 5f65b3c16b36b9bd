// Follows causes backwards from a change, and effects forwards. A chain ends at a change that the caller may not read.
import TinyQueue from "tinyqueue";
import { isCustom } from "@keelson/findings/object-ref";
import { type Change, changeOf } from "../change.ts";
import {
  causeLinksMax,
  causesShownMax,
  effectsMax,
  inferenceCandidatesMax,
  inferenceRowsMax,
  inferenceWindowMs,
  pageReadsMax,
} from "../limits.ts";
import { keyOfRef } from "../object-keys.ts";
import { ownerOf } from "../owners.ts";
import type { LoadedChange, Reader } from "../reader.ts";
import type { Row } from "../revision-index.ts";
import { isRoutine } from "./scope.ts";

/** A row, and the revision of its cause if that is inferred. */
type Step = { readonly row: Row; readonly inferred: number | undefined };

/** The chain that led to `row`, oldest first, and `row` itself. Of a long chain: its first cause and its last links. */
export async function chainOf(reader: Reader, row: Row): Promise<readonly Change[]> {
  const steps: Step[] = [];
  for (let next: Row | undefined = row; next !== undefined && steps.length < causeLinksMax;) {
    if (!(await reader.maySee(next))) break;
    const [loaded]: readonly LoadedChange[] = next.mayBeReaction ? await reader.load([next]) : [];
    const inferred: Row | undefined = loaded && (await inferCause(reader, loaded));
    steps.push({ row: next, inferred: inferred?.revision });
    next = inferred ?? reader.index.parentOf(next);
  }
  const isEnd = (index: number): boolean => index === 0 || index === steps.length - 1;
  const links = steps.filter((step, index) => steps.length <= causesShownMax || isEnd(index) || !step.row.isStatus);
  const shown = links.filter((_, index) => index < causesShownMax - 1 || index === links.length - 1);
  return changesOf(reader, shown.reverse());
}

/** What followed from `row`, oldest first. `isTruncated` says that later effects were left out. */
export async function effectsOf(
  reader: Reader,
  row: Row,
): Promise<{ readonly effects: readonly Change[]; readonly isTruncated: boolean }> {
  const queue = new TinyQueue<Step>([], (a, b) => a.row.id - b.row.id);
  const steps: Step[] = [];
  const expand = async (parent: Row): Promise<void> => {
    for (const child of reader.index.childrenOf(parent))
      if (child.revision <= reader.revision && !isRoutine(child.ref) && (await reader.maySee(child)))
        queue.push({ row: child, inferred: undefined });
    for (const child of await inferEffects(reader, parent)) queue.push({ row: child, inferred: parent.revision });
  };
  await expand(row);
  while (steps.length < effectsMax) {
    const step = queue.pop();
    if (step === undefined) break;
    steps.push(step);
    await expand(step.row);
  }
  return { effects: foldRepeats(await changesOf(reader, steps)), isTruncated: queue.peek() !== undefined };
}

/** A container that fails again and again reports the same states each time. The repetitions count as reports. */
export function foldRepeats(changes: readonly Change[]): readonly Change[] {
  const seen = new Set<string>();
  return changes.map((change) => {
    const id = `${change.object} ${change.did}`;
    const isRepeat = seen.has(id) && change.ref.resource === "pods" && /BackOff|Err/.test(change.did);
    seen.add(id);
    return isRepeat ? { ...change, isReport: true } : change;
  });
}

async function changesOf(reader: Reader, steps: readonly Step[]): Promise<readonly Change[]> {
  const inferred = new Map(steps.map((step) => [step.row.id, step.inferred]));
  const loaded = await reader.load(steps.map(({ row }) => row));
  return Promise.all(loaded.map((change) => changeOf(reader, change, { inferred: inferred.get(change.row.id) })));
}

/**
 * A third-party controller states no cause. Its write to an object that a custom resource owns, or to a custom
 * resource's status, is attributed to that resource's last change by another user.
 */
async function inferCause(reader: Reader, { row, before, after }: LoadedChange): Promise<Row | undefined> {
  const subject = row.isStatus && isCustom(row.ref) ? row.ref : ownerOf(reader.kinds, row.ref, after ?? before);
  if (subject === undefined || !isCustom(subject) || !(await reader.mayGet(subject))) return undefined;
  for (const earlier of reader.index.changesOf(keyOfRef(subject))) {
    if (earlier.revision >= row.revision) continue;
    if (earlier.timeMs < row.timeMs - inferenceWindowMs) break;
    if (!earlier.isStatus && (earlier.user !== row.user || !earlier.mayBeReaction || earlier.type === "create"))
      return (await reader.maySee(earlier)) ? earlier : undefined;
  }
  return undefined;
}

async function inferEffects(reader: Reader, cause: Row): Promise<readonly Row[]> {
  if (!isCustom(cause.ref) || cause.isStatus || reader.work >= pageReadsMax) return [];
  const { namespace } = cause.ref;
  const candidates: Row[] = [];
  for (const row of reader.index.forward(cause.revision, reader.revision).take(inferenceRowsMax)) {
    if (row.timeMs > cause.timeMs + inferenceWindowMs || candidates.length === inferenceCandidatesMax) break;
    const isInScope = namespace === "" || row.ref.namespace === namespace;
    if (row.mayBeReaction && !isRoutine(row.ref) && isInScope && (await reader.maySee(row))) candidates.push(row);
  }
  const effects: Row[] = [];
  for (const change of await reader.load(candidates))
    if ((await inferCause(reader, change))?.id === cause.id) effects.push(change.row);
  return effects;
}
