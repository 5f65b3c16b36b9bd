// One request to the history API: its caller's view of the history, and its query parameters.
import type { KindTable } from "@keelson/api";
import { AppError } from "@keelson/base";
import type { EtcdClient } from "@keelson/etcd-client";
import {
  builtinRef,
  isRecorded,
  keyOfRef,
  type ObjectRef,
  pageItemsDefault,
  pageItemsMax,
  parseObject,
  type Range,
  Reader,
  type RecordingStatus,
  resolveWhen,
  resourceName,
  type Scope,
} from "@keelson/history";
import { first, flag } from "@keelson/rest";
import { nodeNameOf } from "../auth/node-authorizer.ts";
import { listsRedactedPods } from "../auth/redacted-readers.ts";
import { type PastParts, PastPermissions, readVerbs } from "../past/past-permissions.ts";
import { attributesOf, type RequestContext } from "../request/request-context.ts";
import type { ObjectStore } from "../storage/object-store.ts";
import { currentIndex } from "../past/current-index.ts";
import type { LiveRevisions } from "./live-revisions.ts";
import { taggedRevision } from "./tags.ts";

export type HistoryRequestParts = PastParts & {
  readonly store: EtcdClient;
  readonly kinds: () => KindTable;
};

/** Parameters that cannot be parsed throw AppError `history.bad-request`. */
export class HistoryRequest {
  readonly reader: Reader;
  readonly context: RequestContext;
  readonly store: EtcdClient;
  readonly objects: ObjectStore;
  readonly recording: RecordingStatus | undefined;
  /** The lineage ID of the store whose history `reader` reads; empty if it is unknown. */
  readonly lineage: string;

  /** The request sees every revision that was committed before it arrived, or with `live`, those of the watch cache. */
  static async open(
    parts: HistoryRequestParts,
    context: RequestContext,
    live?: LiveRevisions,
  ): Promise<HistoryRequest> {
    const asked = attributesOf(context.info, context.user);
    const { clock } = parts.world;
    const endMs = clock.monoMs() + context.settings.timeoutMs;
    const isLive = live?.extendIndex() === true;
    const index = isLive ? parts.history.index : await currentIndex(parts);
    const past = new PastPermissions(parts, context.user, index.revision);
    const reader = new Reader({
      source: isLive ? live.source : parts.history.source,
      index,
      kinds: parts.kinds(),
      showsSecrets: flag(context.query, "showSecrets"),
      nodeName: nodeNameOf(context.user),
      namespaces: parts.recording?.().resources.flatMap(({ namespace }) => namespace ?? []),
      isCancelled: () => context.response.closed || clock.monoMs() >= endMs,
      authorize: async (verb, { group, resource, namespace, name }, nodeName = "") => {
        // The history has whole pods only.
        const isPodList = verb === "list" && group === "" && resource === "pods";
        if (isPodList && listsRedactedPods(context.user, nodeName)) return false;
        const about = { verb, group, resource, namespace, name, nodeName };
        return (await parts.authorizer.ask({ ...asked, ...about, version: "*", path: "", isHistory: true })).allowed;
      },
      past: {
        permissionOf: ({ group, resource, namespace }, nodeName) =>
          past.of({ verbs: readVerbs, group, resource, namespace, nodeName, isHistory: true }),
        oldSecretsIn: (namespace) => past.oldSecretsIn(namespace),
      },
    });
    return new HistoryRequest(reader, context, parts);
  }

  private constructor(
    reader: Reader,
    context: RequestContext,
    { store, objects, recording, history }: HistoryRequestParts,
  ) {
    this.reader = reader;
    this.context = context;
    this.store = store;
    this.objects = objects;
    this.recording = recording?.();
    this.lineage = history.lineage;
  }

  text(name: string): string {
    return first(this.context.query, name);
  }

  flag(name: string): boolean {
    return flag(this.context.query, name);
  }

  /** Undefined if the parameter is absent. */
  number(name: string): number | undefined {
    const text = this.text(name);
    if (text !== "" && !/^\d{1,15}$/.test(text)) throw badParameter(`${name} must be a whole number`);
    return text === "" ? undefined : Number(text);
  }

  get limit(): number {
    return Math.min(this.number("limit") || pageItemsDefault, pageItemsMax);
  }

  /** `object` and `namespace`. An object with a name must be readable. */
  async scope(): Promise<Scope> {
    const [text, namespace] = [this.text("object"), this.text("namespace")];
    if (text === "") {
      // The scope includes the Namespace itself, which the caller has named.
      if (namespace !== "") await this.reader.mayGet(builtinRef("namespaces", "", namespace));
      return { object: undefined, namespace };
    }
    const object = parseObject(this.reader.kinds, text, namespace);
    if (object.name === "") return { object, namespace };
    // Only the history knows whether a kind that is no longer served was namespaced.
    const clusterScoped = { ...object, namespace: "" };
    const hasChanges = this.reader.index.changesOf(keyOfRef(clusterScoped)).next().done !== true;
    if (hasChanges && (await this.reader.mayGet(clusterScoped))) return { object: clusterScoped, namespace };
    if (this.recording !== undefined && !isRecorded(this.recording, object))
      throw new AppError(
        "history.not-found",
        `${resourceName(object)} are not recorded${namespace === "" ? "" : " there"}`,
      );
    await this.reader.require(object);
    return { object, namespace };
  }

  /** The one object that the request is about. */
  async object(): Promise<ObjectRef> {
    const { object } = await this.scope();
    if (object === undefined || object.name === "") throw badParameter("specify one object, as KIND/NAME");
    return object;
  }

  /** `since` and `until`; by default the whole history. */
  async range(): Promise<Range> {
    const [since, until] = [this.text("since"), this.text("until")];
    return {
      after: since === "" ? 0 : await this.revision(since, { isStart: true }),
      until: await this.revision(until || "now"),
    };
  }

  /** The caller's view as of `until`. */
  async readerUntil(): Promise<Reader> {
    const until = this.text("until");
    return until === "" ? this.reader : this.reader.at(await this.revision(until));
  }

  revision(when: string, options: { readonly isStart?: boolean } = {}): Promise<number> {
    const tag = (name: string): Promise<number | undefined> => taggedRevision(this.store, name);
    return resolveWhen({ index: this.reader.index, nowMs: this.context.startedMs, tag }, when, options);
  }
}

export function badParameter(message: string): AppError {
  return new AppError("history.bad-request", message);
}
