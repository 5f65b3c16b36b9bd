// All objects at one revision, page by page: the input of `fork`, `export` and `replay`. It reads only the ranges of
// keys that the caller may list, so neither its work nor its continue token depends on hidden objects.
import { isStored, type JsonObject } from "@keelson/api";
import { AppError } from "@keelson/base";
import { displayName, type ObjectRef } from "@keelson/findings/object-ref";
import { pageReadsMax } from "../limits.ts";
import { keyOfRef, refOfKind } from "../object-keys.ts";
import { isSecret, mapSecretValues, withoutCopies } from "../presentation.ts";
import type { Found, FoundPage, Reader } from "../reader.ts";
import { lacksValues } from "../recording/unrecorded-values.ts";
import { withoutPrivateKeys } from "../redaction/private-keys.ts";
import { oldSecretsPermission, withheldError } from "../withheld.ts";

export type StoredObject = { readonly ref: ObjectRef; readonly object: JsonObject };

export type StateQuery = {
  readonly revision: number;
  /** With an empty name: only this resource. */
  readonly resource: ObjectRef | undefined;
  /** Without `resource`: only the contents of this namespace. */
  readonly namespace?: string;
  /** The `last` of the previous page, or empty. */
  readonly after: string;
  readonly limit: number;
};

/**
 * In key order. Unless the caller asked for their values, Secrets have their keys, with empty values. Throws AppError
 * `history.forbidden` if an object or a value is withheld.
 */
export async function state(
  present: Reader,
  query: StateQuery,
): Promise<{ readonly items: readonly StoredObject[]; readonly last: string | undefined }> {
  const reader = present.at(query.revision);
  const { found, last } = await readPage(reader, query);
  return { items: await Promise.all(found.map((one) => storedObject(reader, one))), last };
}

/** The whole object of the reader's revision, in a form that an API server can serve. */
export async function storedObject(reader: Reader, { ref, object }: StoredObject): Promise<StoredObject> {
  if (!isSecret(ref)) return { ref, object: reader.showsSecrets ? object : withoutPrivateKeys(object) };
  const hasValues = !lacksValues(object) && (await reader.maySeeValues(ref));
  if (hasValues) return { ref, object };
  if (reader.showsSecrets && !lacksValues(object))
    throw new AppError("history.forbidden", `the earlier values of ${displayName(ref)} need ${oldSecretsPermission}`);
  const past = await reader.secretPast(ref, { before: undefined, after: object });
  return { ref, object: mapSecretValues(withoutCopies(object, past), () => "") };
}

async function readPage(
  reader: Reader,
  query: StateQuery,
): Promise<{ readonly found: readonly Found[]; readonly last: string | undefined }> {
  const { resource, namespace = "", after, limit } = query;
  if (resource === undefined && namespace === "" && (await reader.mayReadEverything()))
    return wholePage(reader, "/registry/", query);
  const isLeft = (prefix: string): boolean => prefix > after || after.startsWith(prefix);
  const found: Found[] = [];
  let namespaces: Promise<readonly string[]> | undefined;
  const allNamespaces = (): Promise<readonly string[]> => (namespaces ??= reader.namespaceNames());
  for (const one of resource === undefined ? storedResources(reader, namespace) : [resource]) {
    if (!isLeft(keyOfRef(one))) continue;
    if (reader.work >= pageReadsMax && keyOfRef(one) > after) return { found, last: keyOfRef(one) };
    for (const prefix of (await listablePrefixes(reader, one, allNamespaces)).filter(isLeft)) {
      const page = await wholePage(reader, prefix, { ...query, limit: limit - found.length });
      found.push(...page.found);
      const last = found.at(-1);
      if (last !== undefined && (found.length >= limit || page.last !== undefined))
        return { found, last: keyOfRef(last.ref) };
    }
  }
  return { found, last: undefined };
}

async function wholePage(reader: Reader, prefix: string, query: StateQuery): Promise<FoundPage> {
  const page = await reader.page(prefix, query);
  if (page.isPartial) throw withheldError(`the state of revision ${query.revision}`);
  return page;
}

/** The served resources in key order; with a namespace, only those that it can hold. */
function storedResources(reader: Reader, namespace: string): readonly ObjectRef[] {
  const kinds = reader.kinds.all.filter((kind) => isStored(kind) && (namespace === "" || kind.namespaced));
  const byPrefix = new Map(kinds.map((kind) => refOfKind(kind, namespace, "")).map((ref) => [keyOfRef(ref), ref]));
  return [...byPrefix].toSorted(([a], [b]) => (a < b ? -1 : 1)).map(([, ref]) => ref);
}

/** The prefix of the whole resource, or else those of the namespaces in which the caller may list it. In key order. */
async function listablePrefixes(
  reader: Reader,
  resource: ObjectRef,
  allNamespaces: () => Promise<readonly string[]>,
): Promise<readonly string[]> {
  if (await reader.mayList(resource)) return [keyOfRef(resource)];
  const isClusterScoped = reader.kinds.preferred(resource.group, resource.resource)?.namespaced === false;
  if (isClusterScoped || resource.namespace !== "") return [];
  const prefixes: string[] = [];
  for (const namespace of await allNamespaces())
    if (await reader.mayList({ ...resource, namespace })) prefixes.push(keyOfRef({ ...resource, namespace }));
  return prefixes.toSorted();
}
