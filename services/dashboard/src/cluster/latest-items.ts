// The newest items of a list of the history API. On a busy cluster, a page can end before it is full.
import { type JsonObject, textAt } from "@keelson/api";
import { latestPagesMax } from "../limits.ts";
import type { Api } from "./api.ts";

type Query = Parameters<Api["history"]>[1] & { readonly limit: number };

export async function latestItems<Item>(api: Api, resource: string, query: Query): Promise<readonly Item[]> {
  const items: Item[] = [];
  let rest = {};
  for (let pages = 0; pages < latestPagesMax && items.length < query.limit; pages++) {
    const page = await api.history<{ items: Item[]; metadata: JsonObject }>(resource, { ...query, ...rest });
    items.push(...page.items);
    const token = textAt(page.metadata, "continue");
    if (token === "") break;
    rest = { continue: token, until: textAt(page.metadata, "resourceVersion") };
  }
  return items.slice(0, query.limit);
}
