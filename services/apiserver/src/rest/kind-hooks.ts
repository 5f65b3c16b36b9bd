// What a kind adds to the generic verbs where it needs the request or the server's state. Rules that need neither are in
// the kind's strategy in `libs/kubernetes/api`. The implementations are in `registry/`, one file per kind.
import type { Kind, KubeObject } from "@keelson/api";
import type { CachedObject } from "../cache/cached-object.ts";
import type { Outcome } from "../outcome.ts";
import type { Answer } from "../request/answer.ts";
import type { RequestContext } from "../request/request-context.ts";

export type KindHooks = {
  /** Changes a submitted object before it is defaulted and admitted. */
  readonly beforeCreate?: (object: KubeObject, context: RequestContext) => KubeObject;
  /** Changes an admitted update, also of a subresource, before it is validated. */
  readonly beforeUpdate?: (object: KubeObject, old: KubeObject, context: RequestContext) => KubeObject;
  /** Reserves what an admitted object needs, and records it in the object. `old` is undefined on create. */
  readonly allocate?: (
    object: KubeObject,
    old: KubeObject | undefined,
    dryRun: boolean,
  ) => Promise<Outcome<KubeObject>>;
  /** Releases what `object` uses and `kept` does not, after a write or a failed one. Never fails. */
  readonly release?: (object: KubeObject, kept: KubeObject | undefined) => Promise<void>;
  /** Completes a valid new object, which has its name and UID. */
  readonly completeCreate?: (object: KubeObject) => Promise<KubeObject>;
  /** What this client's lists and watches show in place of each object. Undefined: the whole object. */
  readonly redactionFor?: (context: RequestContext) => ((object: CachedObject) => CachedObject) | undefined;
  /** DELETE returns the deleted object instead of a Status. */
  readonly returnsDeleted?: boolean;
};

export type HooksOf = (kind: Kind) => KindHooks;

export type Handler<Parts> = (parts: Parts, context: RequestContext, kind: Kind) => Promise<Answer>;

/** Handlers that replace the generic ones of a kind. */
export type KindHandlers<Parts> = {
  readonly verbs?: Readonly<Record<string, Handler<Parts>>>;
  readonly subresources?: Readonly<Record<string, Handler<Parts>>>;
};
