// Deleting an object and creating it again is how people change an immutable field, or start afresh. What matters is
// then how the new object differs from the old one, so the creation is described as an update.
import { type JsonObject, textAt } from "@keelson/api";
import {
  type Change,
  changeOf,
  describeChange,
  fieldChanges,
  fieldsMax,
  type LoadedChange,
  type Reader,
  tidy,
  whyLost,
  withoutFields,
} from "@keelson/history";

/** What the cluster gives to every new object, whatever its manifest says. */
const assignedFields = [
  ...["uid", "creationTimestamp", "deletionTimestamp", "deletionGracePeriodSeconds", "finalizers"].map((field) => [
    "metadata",
    field,
  ]),
  ["metadata", "annotations", "deployment.kubernetes.io/revision"],
  ["metadata", "annotations", "deprecated.daemonset.template.generation"],
  ["spec", "clusterIPs"],
];

/** Like `changeOf`. A creation that follows the deletion of a namesake names the fields in which the two differ. */
export async function changeOrReplacementOf(reader: Reader, loaded: LoadedChange): Promise<Change> {
  const change = await changeOf(reader, loaded);
  const { row } = loaded;
  if (row.type !== "create" || row.isByComponent) return change;
  const previous = reader.changesOf(row.key).find(({ id }) => id < row.id);
  const [deletion] = previous?.type === "delete" ? await reader.load([previous]) : [];
  if (deletion?.before === undefined || (whyLost(deletion.before) ?? whyLost(loaded.after)) !== undefined)
    return change;
  const shown = await reader.present(row.ref, { before: deletion.before, after: loaded.after });
  const versions = { before: asWritten(shown.before), after: asWritten(shown.after) };
  const { before, after } = tidy(versions, { hasStatus: false });
  const fields = fieldChanges(before, after).map(({ path }) => path);
  return {
    ...change,
    did: `created it again, ${fields.length === 0 ? "unchanged" : `and ${describeChange(before, after).text}`}`,
    fields: fields.slice(0, fieldsMax),
    replaces: { revision: deletion.row.revision },
  };
}

function asWritten(object: JsonObject | undefined): JsonObject | undefined {
  const isAllocated = textAt(object, "spec", "clusterIP") !== "None";
  return object && withoutFields(object, isAllocated ? [...assignedFields, ["spec", "clusterIP"]] : assignedFields);
}
