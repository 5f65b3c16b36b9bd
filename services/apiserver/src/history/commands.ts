// The requests of the history API that manage the history itself: tags and erasures.
import { causeOf } from "../request/request-context.ts";
import { erase, type ErasureParts } from "./erasure/erase.ts";
import type { HistoryRequest } from "./history-request.ts";
import { createTag, deleteTag, listTags } from "./tags.ts";

export type Command = (request: HistoryRequest, parts: ErasureParts) => Promise<object>;

/** By verb and resource. */
export const commands: ReadonlyMap<string, Command> = new Map<string, Command>([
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
  const tag = {
    name: request.text("name"),
    revision,
    atMs,
    user: context.user.name,
    keepsSecrets: request.flag("keepSecrets"),
  };
  await createTag(store, tag, causeOf(context));
  return tag;
}

async function removeTag({ store, context }: HistoryRequest): Promise<object> {
  await deleteTag(store, context.info.name, causeOf(context));
  return { name: context.info.name };
}
