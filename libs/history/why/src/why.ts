// `keelson why`: the changes that led to an object's state or to one of its fields, what followed from the last one,
// and what the object waits for.
import type { JsonObject } from "@keelson/api";
import { AppError } from "@keelson/base";
import {
  chainOf,
  type Change,
  changeOf,
  displayName,
  effectsOf,
  findFields,
  findOrigins,
  foldRepeats,
  formatPath,
  lastAppliedBy,
  lastVersion,
  type ObjectRef,
  ownChangesMax,
  type Reader,
  requireNotErased,
  rowsOfLastObject,
  startsDeletion,
  whyLost,
  withoutBookkeeping,
} from "@keelson/history";
import { saidLengthMax } from "./diagnosis/limits.ts";
import { explainFindings } from "./diagnosis/explain-findings.ts";
import type { ExplainedFinding } from "./diagnosis/explained-finding.ts";

export type Explanation = {
  readonly object: string;
  /** The fields that the question was about; empty if it was about the whole object. */
  readonly fields: readonly string[];
  /** Oldest first. Empty if the object, or the field, has not changed within the history. */
  readonly steps: readonly Change[];
  readonly isTruncated: boolean;
  /** Empty for an object that is not stuck. */
  readonly waits: readonly ExplainedFinding[];
};

/** `field` is empty for the whole object. */
export async function why(reader: Reader, ref: ObjectRef, field: string): Promise<Explanation> {
  const object = await lastVersion(reader, ref);
  if (field !== "") {
    const { after: shown = {} } = await reader.present(ref, { before: undefined, after: object });
    return whyField(reader, ref, field, withoutBookkeeping(shown, { hasStatus: true }));
  }
  const rows = rowsOfLastObject(reader, ref);
  const edits = rows.filter(({ isStatus }) => !isStatus);
  const wanted = [...rows.slice(0, ownChangesMax), ...edits.slice(0, ownChangesMax), ...rows.slice(-1)];
  const loaded = await reader.load([...new Set(wanted)].sort((a, b) => a.id - b.id));
  const own = await Promise.all(loaded.map((change) => changeOf(reader, change)));
  const creation = loaded.find(({ row }) => row.type === "create");
  const deletion = loaded.find(startsDeletion);
  const focus = deletion ?? loaded.findLast(({ row }, index) => !row.isStatus && own[index]?.isReport === false);
  const chains = await Promise.all(
    [...new Set([creation, focus])].map(async (one) => (one ? chainOf(reader, one.row) : [])),
  );
  const { effects, isTruncated } = focus ? await effectsOf(reader, focus.row) : { effects: [], isTruncated: false };
  const applied = await lastAppliedBy(reader, { ref, object });
  return {
    object: displayName(ref),
    fields: [],
    steps: foldRepeats(merged([...own, ...chains.flat(), ...effects, ...applied])),
    isTruncated,
    waits:
      rows[0]?.type === "delete" || whyLost(object) !== undefined ? [] : await explainFindings(reader, { ref, object }),
  };
}

/** Only the problems of `why`. `said` is a line of a container's log that the caller has read, or empty. */
export async function problemsOf(reader: Reader, ref: ObjectRef, said: string): Promise<Pick<Explanation, "waits">> {
  if (said.length > saidLengthMax)
    throw new AppError("history.bad-request", `said may have at most ${saidLengthMax} characters`);
  const object = await lastVersion(reader, ref);
  const isGone = rowsOfLastObject(reader, ref)[0]?.type === "delete";
  if (!isGone) requireNotErased(ref, object);
  return { waits: isGone ? [] : await explainFindings(reader, { ref, object }, said) };
}

async function whyField(reader: Reader, ref: ObjectRef, field: string, object: JsonObject): Promise<Explanation> {
  const all = findFields(object, field);
  // `replicas` means spec.replicas, and not also status.replicas.
  const paths = all.some(([first]) => first !== "status") ? all.filter(([first]) => first !== "status") : all;
  if (paths.length === 0)
    throw new AppError("history.not-found", `${displayName(ref)} has no field ${JSON.stringify(field)}`);
  const origins = await findOrigins(
    reader,
    ref,
    paths.map((path) => ({ path })),
  );
  const rows = new Map(
    origins.flatMap((origin) => (origin ? [[origin.change.row.id, origin.change.row] as const] : [])),
  );
  const chains = await Promise.all([...rows.values()].map((row) => chainOf(reader, row)));
  // The change that set a status field is the answer, so it is shown like any other.
  const steps = merged(chains.flatMap((chain) => chain.map((step) => ({ ...step, isReport: false }))));
  return { object: displayName(ref), fields: paths.map(formatPath), steps, isTruncated: false, waits: [] };
}

/** In order, and each change once. The later mention wins, because it may carry an inferred cause. */
function merged(changes: readonly Change[]): readonly Change[] {
  const unique = new Map(changes.map((change) => [`${change.revision} ${change.object}`, change]));
  return [...unique.values()].sort((a, b) => a.revision - b.revision);
}
