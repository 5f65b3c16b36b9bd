// The newest items of a list of the history API. On a busy cluster, a page can end before it is full.
import type { Query } from "@keelson/control";
import { pageItemsMax } from "@keelson/history";
import type { Page } from "@keelson/history/client";
import { latestPagesMax } from "../limits.ts";
import type { Api } from "./api.ts";

type Limited = Query & { readonly limit: number };

export async function latestItems<Item>(api: Api, resource: string, query: Limited): Promise<readonly Item[]> {
  const items: Item[] = [];
  const limit = Math.min(query.limit, pageItemsMax);
  let rest = {};
  for (let pages = 0; pages < latestPagesMax && items.length < query.limit; pages++) {
    const { items: found, metadata } = await api.history.get<Page<Item>>(resource, { ...query, limit, ...rest });
    items.push(...found);
    if (metadata.continue === "") break;
    rest = { continue: metadata.continue, until: metadata.resourceVersion };
  }
  return items.slice(0, query.limit);
}
