// Finds the writes of one run of Helm, which sends no header that would group them. Each run starts by marking a release
// record as pending, and the objects of a release name it in an annotation. So this also works for programs that embed
// Helm, for runs that share a connection, and for the history of earlier releases.
import { fieldAt, type JsonObject, textAt } from "@keelson/api";
import { isResource, type ObjectRef } from "@keelson/findings/object-ref";
import { toolOf } from "./cause.ts";
import { commandGapMs, undoObjectsMax } from "./limits.ts";
import type { LoadedChange, Reader } from "./reader.ts";
import type { Row } from "./revision-index.ts";

const recordName = /^sh\.helm\.release\.v1\.(.+)\.v(\d+)$/;

/** The run's changes, oldest first; undefined if `change` is not part of a run whose record the caller may read. */
export async function helmRunOf(reader: Reader, change: LoadedChange): Promise<readonly LoadedChange[] | undefined> {
  if (!isByHelm(change) || change.row.isByComponent) return undefined;
  const isSameProgram = ({ cause }: LoadedChange): boolean => cause.agent === change.cause.agent;
  const rows = rowsNear(reader, change.row);
  const allRecords = (await reader.load(rows.filter(({ ref }) => isHelmRecord(ref)))).filter(isSameProgram);
  const release = helmReleaseOf(change) ?? releaseAround(change, allRecords);
  const records = allRecords.filter((record) => helmReleaseOf(record) === release);
  const starts = records.filter((_, index) => startsRun(records, index));
  // The namespace and the definitions of a chart are created before its first record.
  const start = starts.findLast(({ row, cause }) => {
    return row.id <= change.row.id && (helmReleaseOf(change) !== undefined || cause.session === change.cause.session);
  });
  const first =
    start ?? (helmReleaseOf(change) === undefined ? starts.find(({ row }) => row.id > change.row.id) : undefined);
  if (first === undefined) return undefined;
  const next = starts[starts.indexOf(first) + 1]?.row.id ?? Infinity;
  const isOwnConnection = ({ cause }: LoadedChange): boolean => cause.session === first.cause.session;
  const previous = allRecords.findLast((one) => one.row.id < first.row.id && isOwnConnection(one))?.row.id ?? -1;
  const last = records.findLast(({ row }) => row.id < next) ?? first;
  const end = isPending(last.after) ? next - 1 : last.row.id;
  const isCandidate = ({ id, command }: Row): boolean =>
    id <= end && (id >= first.row.id || (id > previous && command === first.row.command));
  const run = (await reader.load(rows.filter(isCandidate).slice(0, undoObjectsMax + 1))).filter((one) => {
    if (!isSameProgram(one)) return false;
    if (helmReleaseOf(one) !== undefined) return helmReleaseOf(one) === release && one.row.id >= first.row.id;
    return isOwnConnection(one) && (one.cause.session !== undefined || isHelmHook(one));
  });
  return run.some(({ row }) => row.id === change.row.id) ? run : undefined;
}

/** True if Helm, or a program that embeds it, made this change to a release. */
export function isByHelm(change: LoadedChange): boolean {
  return (
    change.cause.command === undefined &&
    (toolOf(change.cause) === "Helm" || helmReleaseOf(change) !== undefined || isHelmHook(change))
  );
}

/** The user's rows around this one, oldest first, as far as they follow each other without a long pause. */
function rowsNear({ index }: Reader, row: Row): readonly Row[] {
  const follow = (rows: Iterable<Row>): Row[] => {
    const found: Row[] = [];
    let anchor = row;
    for (const other of rows) {
      if (Math.abs(other.timeMs - anchor.timeMs) > commandGapMs) break;
      if (other.user !== row.user || other.isStatus) continue;
      found.push(other);
      if (other.command === row.command) anchor = other;
    }
    return found;
  };
  return [...follow(index.backward(row.revision - 1)).reverse(), row, ...follow(index.forward(row.revision))];
}

/** Hooks, definitions and namespaces name no release. They belong to the record that the same connection wrote nearest. */
function releaseAround({ row, cause }: LoadedChange, records: readonly LoadedChange[]): string | undefined {
  const own = records.filter((record) => record.cause.session === cause.session);
  const earlier = own.findLast((record) => record.row.id < row.id);
  const record = isPending(earlier?.after) ? earlier : own.find((one) => one.row.id > row.id);
  return record && helmReleaseOf(record);
}

/** An upgrade first deletes the oldest records, if there are too many, and then creates its own. */
function startsRun(records: readonly LoadedChange[], index: number): boolean {
  const opens = (change: LoadedChange | undefined): boolean =>
    isPending(change?.after) && helmStatusOf(change?.before) !== helmStatusOf(change?.after);
  const prunes = (at: number): boolean => {
    if (records[at]?.row.type !== "delete") return false;
    const opening = records.slice(at).find(({ row }) => row.type !== "delete");
    return opens(opening) && /^pending-(?:upgrade|rollback)$/.test(helmStatusOf(opening?.after));
  };
  return (opens(records[index]) || prunes(index)) && !prunes(index - 1);
}

export function isHelmRecord(ref: ObjectRef): boolean {
  return (isResource(ref, "secrets") || isResource(ref, "configmaps")) && recordName.test(ref.name);
}

/** `NAMESPACE/NAME`. */
export function helmReleaseOf({ row: { ref }, before, after }: LoadedChange): string | undefined {
  if (isHelmRecord(ref)) return `${ref.namespace}/${recordName.exec(ref.name)?.[1] ?? ""}`;
  const read = (part: string): string => textAt(after ?? before, "metadata", "annotations", `meta.helm.sh/${part}`);
  return read("release-name") === "" ? undefined : `${read("release-namespace")}/${read("release-name")}`;
}

export function helmStatusOf(record: JsonObject | undefined): string {
  return textAt(record, "metadata", "labels", "status");
}

function isPending(record: JsonObject | undefined): boolean {
  return /^(?:pending-|uninstalling$)/.test(helmStatusOf(record));
}

export function isHelmHook({ before, after }: LoadedChange): boolean {
  return hasHookAnnotation(after ?? before);
}

export function hasHookAnnotation(object: JsonObject | undefined): boolean {
  return fieldAt(object, "metadata", "annotations", "helm.sh/hook") !== undefined;
}
