// The client of the history API, for the CLI and the dashboard. Its calls throw ApiError with the server's message.
import { textAt } from "@keelson/api";
import { ApiError, type ApiTransport, type Query, withQuery } from "@keelson/control";

export type Page<Item> = {
  readonly metadata: Readonly<Record<"resourceVersion" | "continue", string>>;
  readonly items: readonly Item[];
  /** Set if changes are withheld from the caller. */
  readonly warning?: string;
};

/** The `details.kind` of a 503 from a server that is building its index. It has waited already, and changed nothing. */
export const indexingKind = "index";
const indexingAttemptsMax = 30;

export function historyPath(resource: string, query: Query): string {
  return withQuery(`/apis/history.keelson.io/v1/${resource}`, query);
}

export class HistoryClient {
  readonly api: ApiTransport;
  readonly #onNotice: ((message: string) => void) | undefined;
  readonly #warnings = new Set<string>();

  /** `onNotice` gets the server's progress before a call is repeated, and each of its warnings once. */
  constructor(api: ApiTransport, onNotice?: (message: string) => void) {
    this.api = api;
    this.#onNotice = onNotice;
  }

  async call<Answer>(method: string, resource: string, query: Query = {}): Promise<Answer> {
    const { code, body } = await this.#send(method, historyPath(resource, query));
    if (code < 300) {
      this.warn(textAt(body, "warning"));
      return body as Answer;
    }
    const hasNoApi = code === 404 && /could not find the requested resource|^404 page/.test(textAt(body, "message"));
    const message =
      "this cluster keeps no history: start one with keelson record DIRECTORY, and pass --recording DIRECTORY";
    throw new ApiError({ code, body: hasNoApi ? { message } : body });
  }

  /** Passes on the `warning` of an answer or of a watch's bookmark, which is empty if it has none. */
  warn(warning: string): void {
    if (warning === "" || this.#warnings.has(warning)) return;
    this.#warnings.add(warning);
    this.#onNotice?.(`warning: ${warning}`);
  }

  get<Answer>(resource: string, query: Query = {}): Promise<Answer> {
    return this.call("GET", resource, query);
  }

  /** The items of all pages. `since` and `until` must be revisions, so that the pages belong together. */
  async *items<Item>(resource: string, query: Query): AsyncGenerator<Item, void> {
    for await (const { items } of this.pages<Item>(resource, query)) yield* items;
  }

  async *pages<Item>(resource: string, query: Query): AsyncGenerator<Page<Item>, void> {
    let token = "";
    do {
      const page = await this.get<Page<Item>>(resource, { ...query, continue: token });
      yield page;
      token = page.metadata.continue;
    } while (token !== "");
  }

  async #send(method: string, path: string): ReturnType<ApiTransport["send"]> {
    for (let attempt = 1; ; attempt++) {
      const response = await this.api.send(method, path);
      const isIndexing = response.code === 503 && textAt(response.body, "details", "kind") === indexingKind;
      if (!isIndexing || attempt === indexingAttemptsMax) return response;
      this.#onNotice?.(textAt(response.body, "message"));
    }
  }
}
