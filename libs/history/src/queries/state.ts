// All objects at one revision, page by page: the input of `fork`, `export` and `replay`.
import type { JsonObject } from "@keelson/api";
import { keyOfRef, type ObjectRef } from "../object-ref.ts";
import { mapSecretValues } from "../presentation.ts";
import type { Reader } from "../reader.ts";

export type StoredObject = { readonly ref: ObjectRef; readonly object: JsonObject };

export type StateQuery = {
  readonly revision: number;
  /** With an empty name: only this resource. */
  readonly resource: ObjectRef | undefined;
  /** The `last` of the previous page, or empty. */
  readonly after: string;
  readonly limit: number;
};

/**
 * In key order. A Secret whose values the caller may not see has its keys, with empty values. `last` is the key of an
 * object that the caller may read, so a page goes on until it has one.
 */
export async function state(
  reader: Reader,
  { revision, resource, after, limit }: StateQuery,
): Promise<{ readonly items: readonly StoredObject[]; readonly last: string | undefined }> {
  const prefix = resource === undefined ? "/registry/" : keyOfRef(resource);
  let page = await reader.page(prefix, { after, limit, revision });
  while (page.found.length === 0 && page.last !== undefined)
    page = await reader.page(prefix, { after: page.last, limit, revision });
  const items = await Promise.all(page.found.map((found) => storedObject(reader, found)));
  const last = items.at(-1);
  return { items, last: page.last === undefined || last === undefined ? undefined : keyOfRef(last.ref) };
}

/** The whole object, in a form that an API server can serve. */
export async function storedObject(reader: Reader, { ref, object }: StoredObject): Promise<StoredObject> {
  return { ref, object: (await reader.maySeeValues(ref)) ? object : mapSecretValues(object, () => "") };
}
