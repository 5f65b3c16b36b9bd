// The state of a cluster in a form that is the same in every run, as far as that is known beforehand: a UID or an
// allocated address is replaced by the name of the object that has it.
import { fieldAt, stringsAt, textAt } from "@keelson/api";
import { type ObjectRef, resourceName, type StoredObject } from "@keelson/history";
import { changedFields, type Fields, fieldsOf } from "./fields.ts";

export type Entry = {
  readonly ref: ObjectRef;
  readonly uid: string;
  readonly addresses: readonly string[];
  readonly fields: Fields;
};

/** By `idOf`. */
export type Entries = ReadonlyMap<string, Entry>;

/** An object of the setup has only the fields that changed since, so that runs on different clusters compare equal. */
export type Snapshot = ReadonlyMap<string, Entry & { readonly isOfSetup: boolean }>;

const removedField = "<removed>";

const uidOrAddress = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}|(?<![\d.])\d{1,3}(?:\.\d{1,3}){3}(?!\.?\d)/g;

/** `deployments.apps default/web` */
export function idOf(ref: ObjectRef): string {
  return `${resourceName(ref)} ${ref.namespace === "" ? "" : `${ref.namespace}/`}${ref.name}`;
}

export function entryOf(stored: StoredObject): Entry {
  const { ref, object } = stored;
  const resource = resourceName(ref);
  const hasOwnAddress = resource === "pods" && fieldAt(object, "spec", "hostNetwork") !== true;
  const ofService = resource === "services" ? stringsAt(object, "spec", "clusterIPs") : [];
  const addresses = hasOwnAddress ? [textAt(object, "status", "podIP")] : ofService;
  return { ref, uid: textAt(object, "metadata", "uid"), addresses, fields: fieldsOf(stored) };
}

/** `seenUids` are those of all objects of the run, also deleted ones. */
export function snapshotOf(
  now: Entries,
  run: { readonly setup: Entries; readonly seenUids: ReadonlySet<string> },
): Snapshot {
  const aliases = new Map<string, string>();
  for (const [id, { uid, addresses }] of now) {
    aliases.set(uid, `<UID of ${id}>`);
    for (const address of addresses) aliases.set(address, `<address of ${id}>`);
  }
  const alias = (found: string): string =>
    aliases.get(found) ?? (run.seenUids.has(found) ? "<UID of a deleted object>" : found);
  const withAliases = (value: string): string => value.replaceAll(uidOrAddress, alias);
  return new Map(
    [...now].map(([id, entry]) => {
      const before = run.setup.get(id);
      const paths = before === entry ? [] : changedFields(before?.fields ?? new Map(), entry.fields);
      const fields = new Map(
        paths.map((path) => [withAliases(path), withAliases(entry.fields.get(path) ?? removedField)]),
      );
      return [id, { ...entry, fields, isOfSetup: before !== undefined }];
    }),
  );
}
