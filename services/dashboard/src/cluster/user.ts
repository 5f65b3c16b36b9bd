// One user's view of the cluster, shared by their browser tabs and by nobody else: their client, kinds, tables and
// permissions.
import { fieldAt, type JsonObject, listAt, textAt } from "@keelson/api";
import { ApiError } from "@keelson/control";
import { cachedRowsMax, tableIdleMs } from "../limits.ts";
import type { Api } from "./api.ts";
import { atRevision, discoverKinds, type KindInfo, pathOf, type Target } from "./kinds.ts";
import { checkCluster, checkRecorder, Probe } from "./probe.ts";
import { Table } from "./table.ts";

type Shared = { readonly table: Table; readers: number; idle?: NodeJS.Timeout };

/** What stands in for the cluster. Nothing can be changed in it. The end of a file is its present. */
export type Saved = { readonly source: "recording" } | { readonly source: "file"; readonly endMs: number };

const kindsFreshMs = 10_000;
const permissionFreshMs = 10_000;

export class User {
  readonly api: Api;
  readonly source: "cluster" | Saved["source"];
  readonly clusterProbe: Probe;
  /** Set if the history is in a recording beside the cluster. */
  readonly recorderProbe: Probe | undefined;
  readonly #tables = new Map<string, Shared>();
  readonly #remembered = new Map<string, Promise<unknown>>();
  readonly #endMs: number | undefined;
  #lastKinds: readonly KindInfo[] | undefined;

  constructor(api: Api, saved?: Saved) {
    const { recording } = api;
    const recover = (): void => this.#recover();
    this.api = api;
    this.source = saved?.source ?? "cluster";
    this.#endMs = saved?.source === "file" ? saved.endMs : undefined;
    this.clusterProbe = new Probe(
      () => (saved?.source === "recording" ? checkRecorder(api) : checkCluster(api)),
      recover,
    );
    this.recorderProbe = recording && new Probe(() => checkRecorder(recording), recover);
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

  /** While the cluster does not answer, the last known kinds let a user read its recording. */
  async kinds(): Promise<readonly KindInfo[]> {
    if (this.clusterProbe.outage === undefined || this.#lastKinds === undefined)
      this.#lastKinds = await this.remember("kinds", kindsFreshMs, () => discoverKinds(this.api));
    return this.#lastKinds;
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
    if (this.source !== "cluster" && verb !== "get" && verb !== "list") return Promise.resolve(false);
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
    const forget = (): boolean => this.#remembered.get(key) === result && this.#remembered.delete(key);
    this.#remembered.set(key, result);
    result.then(() => setTimeout(forget, freshMs).unref(), forget);
    return result;
  }

  close(): void {
    for (const key of this.#tables.keys()) this.#drop(key);
    this.api.close();
    this.api.recording?.close();
  }

  /** Nothing waits for a request from the time of an outage, whose connection may be dead without a sign. */
  #recover(): void {
    this.#remembered.clear();
    for (const { table } of this.#tables.values()) table.resume();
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
