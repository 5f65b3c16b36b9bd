// One user's view of the cluster, shared by their browser tabs and by nobody else: their client, kinds, tables and
// permissions.
import { fieldAt, type JsonObject, listAt, textAt } from "@keelson/api";
import { ApiError } from "@keelson/control";
import { cachedRowsMax, tableIdleMs } from "../limits.ts";
import type { Api } from "./api.ts";
import { atRevision, discoverKinds, type KindInfo, pathOf, type Target } from "./kinds.ts";
import { Table } from "./table.ts";

type Shared = { readonly table: Table; readers: number; idle?: NodeJS.Timeout };

const kindsFreshMs = 10_000;
const permissionFreshMs = 10_000;

export class User {
  readonly api: Api;
  readonly #tables = new Map<string, Shared>();
  readonly #remembered = new Map<string, Promise<unknown>>();
  readonly #endMs: number | undefined;

  /** `endMs` is the end of a saved history. It stands for the present, and nothing can be changed. */
  constructor(api: Api, endMs?: number) {
    this.api = api;
    this.#endMs = endMs;
  }

  get isSaved(): boolean {
    return this.#endMs !== undefined;
  }

  nowMs(): number {
    return this.#endMs ?? Date.now();
  }

  /** Asks the API server each time, so it also tells when the credentials have expired. */
  async name(): Promise<string> {
    const review = await this.api.call("POST", "/apis/authentication.k8s.io/v1/selfsubjectreviews", {});
    return textAt(review, "status", "userInfo", "username");
  }

  kinds(): Promise<readonly KindInfo[]> {
    return this.remember("kinds", kindsFreshMs, () => discoverKinds(this.api));
  }

  async kind(id: string): Promise<KindInfo> {
    const kind = (await this.kinds()).find((one) => one.id === id);
    if (kind !== undefined) return kind;
    throw new ApiError({ code: 404, body: { message: `the cluster does not serve ${id}` } });
  }

  /** The table stays current until `signal` aborts. */
  table(kind: KindInfo, within: string, at: number | undefined, signal: AbortSignal): Table {
    signal.throwIfAborted();
    const namespace = kind.isNamespaced ? within : "";
    const key = `${kind.id}/${namespace}@${at}`;
    const shared = this.#tables.get(key) ?? {
      table: new Table({ api: this.api, kind, namespace, at, checkSize: () => this.#checkSize() }),
      readers: 0,
    };
    this.#tables.set(key, shared);
    shared.readers++;
    clearTimeout(shared.idle);
    signal.addEventListener("abort", () => {
      if (--shared.readers > 0) return;
      shared.idle = setTimeout(() => this.#drop(key), at === undefined ? tableIdleMs : 0).unref();
    });
    return shared.table;
  }

  /** Undefined if the object does not exist. Reading the past takes the verb `list`. */
  async object({ resource, namespace, name }: Target, at: number | undefined): Promise<JsonObject | undefined> {
    const kind = await this.kind(resource);
    if (at === undefined) {
      const response = await this.api.send("GET", pathOf(kind, namespace, name));
      if (response.code !== 200 && response.code !== 404) throw new ApiError(response);
      return response.code === 200 ? response.body : undefined;
    }
    const fieldSelector = `metadata.name=${name.replaceAll(/[\\,=]/g, "\\$&")}`;
    const list = await this.api.get(pathOf(kind, namespace), { fieldSelector, ...atRevision(at) });
    return listAt(list, "items")[0] as JsonObject | undefined;
  }

  /** Only for hiding what would be rejected. The API server authorizes every request itself. */
  may(verb: string, { resource: id, namespace, name }: Target, subresource = ""): Promise<boolean> {
    if (this.isSaved && verb !== "get" && verb !== "list") return Promise.resolve(false);
    const [resource = "", ...group] = id.split(".");
    const resourceAttributes = { verb, group: group.join("."), resource, subresource, namespace, name };
    return this.remember(JSON.stringify(resourceAttributes), permissionFreshMs, async () => {
      const path = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews";
      return fieldAt(await this.api.call("POST", path, { spec: { resourceAttributes } }), "status", "allowed") === true;
    });
  }

  /** Reuses a result for some time. A failure is not reused. */
  remember<T>(key: string, freshMs: number, compute: () => Promise<T>): Promise<T> {
    const known = this.#remembered.get(key) as Promise<T> | undefined;
    if (known !== undefined) return known;
    const result = compute();
    const forget = (): boolean => this.#remembered.delete(key);
    this.#remembered.set(key, result);
    result.then(() => setTimeout(forget, freshMs).unref(), forget);
    return result;
  }

  close(): void {
    for (const key of this.#tables.keys()) this.#drop(key);
    this.api.close();
    this.api.router?.recording.close();
  }

  #drop(key: string): void {
    const shared = this.#tables.get(key);
    clearTimeout(shared?.idle);
    shared?.table.close();
    this.#tables.delete(key);
  }

  #checkSize(): void {
    const isTooLarge = (): boolean =>
      this.#tables.values().reduce((sum, { table }) => sum + table.rows.size, 0) > cachedRowsMax;
    if (!isTooLarge()) return;
    for (const [key, { readers }] of this.#tables) if (readers === 0) this.#drop(key);
    if (isTooLarge()) throw new Error(`the open lists have more than ${cachedRowsMax} objects; choose a namespace`);
  }
}
