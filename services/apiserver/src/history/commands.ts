// The requests of the history API that manage the history itself: tags and erasures.
import { utf8 } from "@keelson/base";
import { displayName, forgottenAnnotation, keyOfRef, lastVersion, resourceName, textAt } from "@keelson/history";
import { causeOf } from "../request/request-context.ts";
import { badParameter, type HistoryRequest } from "./history-request.ts";
import type { Query } from "./queries.ts";
import { historyClientOf } from "./source.ts";
import { createTag, deleteTag, listTags } from "./tags.ts";

/** By verb and resource. */
export const commands: ReadonlyMap<string, Query> = new Map<string, Query>([
  ["list tags", getTags],
  ["create tags", addTag],
  ["delete tags", removeTag],
  ["create erasures", erase],
]);

async function getTags({ store, reader }: HistoryRequest): Promise<object> {
  const tags = await listTags(store);
  return { metadata: {}, items: tags.map((tag) => ({ ...tag, isKept: tag.revision >= reader.index.compacted })) };
}

async function addTag(request: HistoryRequest): Promise<object> {
  const { store, context, reader } = request;
  const revision = await request.revision(request.text("at") || "now");
  const atMs = reader.index.backward(revision).next().value?.timeMs ?? 0;
  const tag = { name: request.text("name"), revision, atMs, user: context.user.name };
  await createTag(store, tag, causeOf(context));
  return tag;
}

async function removeTag({ store, context }: HistoryRequest): Promise<object> {
  await deleteTag(store, context.info.name, causeOf(context));
  return { name: context.info.name };
}

/** Kinds that are still well-formed with nothing but a name, which is all that is left of an erased version. */
const erasable: ReadonlySet<string> = new Set(["secrets", "configmaps"]);

async function erase(request: HistoryRequest): Promise<object> {
  const { store, context, reader } = request;
  const ref = await request.object();
  if (!erasable.has(resourceName(ref))) throw badParameter("only the past of a Secret or a ConfigMap can be erased");
  const last = await lastVersion(reader, ref);
  const metadata = { name: ref.name, namespace: ref.namespace, annotations: { [forgottenAnnotation]: "true" } };
  const replacement = { kind: textAt(last, "kind"), apiVersion: "v1", metadata };
  await historyClientOf(store).erase(keyOfRef(ref), utf8(JSON.stringify(replacement)), causeOf(context));
  return { object: displayName(ref), exists: (await reader.get(ref)) !== undefined };
}
