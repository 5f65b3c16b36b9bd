// The client of the history API, for the CLI and the dashboard. Its calls throw ApiError with the server's message.
import { textAt } from "@keelson/api";
import { ApiError, type ApiTransport, type Query, withQuery } from "@keelson/control";

export type Page<Item> = {
  readonly metadata: Readonly<Record<"resourceVersion" | "continue", string>>;
  readonly items: readonly Item[];
};

export function historyPath(resource: string, query: Query): string {
  return withQuery(`/apis/history.keelson.io/v1/${resource}`, query);
}

export class HistoryClient {
  readonly api: ApiTransport;

  constructor(api: ApiTransport) {
    this.api = api;
  }

  async call<Answer>(method: string, resource: string, query: Query = {}): Promise<Answer> {
    const { code, body } = await this.api.send(method, historyPath(resource, query));
    if (code < 300) return body as Answer;
    const hasNoApi = code === 404 && /could not find the requested resource|^404 page/.test(textAt(body, "message"));
    const message = "this API server has no history API: it is not Keelson, or an earlier release";
    throw new ApiError({ code, body: hasNoApi ? { message } : body });
  }

  get<Answer>(resource: string, query: Query = {}): Promise<Answer> {
    return this.call("GET", resource, query);
  }

  /** The items of all pages. `since` and `until` must be revisions, so that the pages belong together. */
  async *items<Item>(resource: string, query: Query): AsyncGenerator<Item, void> {
    let token = "";
    do {
      const page = await this.get<Page<Item>>(resource, { ...query, continue: token });
      yield* page.items;
      token = page.metadata.continue;
    } while (token !== "");
  }
}
