// What a kind adds to the generic verbs where it needs the request or the server's state. Rules that need neither are in
// the kind's strategy in `libs/kubernetes/api`. The implementations are in `registry/`, one file per kind.
import type { Kind, KubeObject } from "@keelson/api";
import type { CachedObject } from "../cache/cached-object.ts";
import type { Outcome } from "../outcome.ts";
import type { Answer } from "../request/answer.ts";
import type { RequestContext } from "../request/request-context.ts";
import type { Transaction } from "../storage/transaction.ts";
import type { Action } from "./action.ts";

export type KindHooks = {
  /** Changes a submitted object before it is defaulted and admitted. */
  readonly beforeCreate?: (object: KubeObject, context: RequestContext) => KubeObject;
  /** Changes an admitted update, also of a subresource, before it is validated. */
  readonly beforeUpdate?: (object: KubeObject, old: KubeObject, context: RequestContext) => KubeObject;
  /** Chooses what an admitted object needs, and records it in the object. `old` is undefined on create. */
  readonly allocate?: (
    object: KubeObject,
    old: KubeObject | undefined,
    transaction: Transaction,
  ) => Promise<Outcome<KubeObject>>;
  /** Adds the changes of other keys that go with a write. `object` is undefined for a removal, and `old` on create. */
  readonly beforeCommit?: (
    object: KubeObject | undefined,
    old: KubeObject | undefined,
    transaction: Transaction,
  ) => Promise<void>;
  /** Completes a valid new object, which has its name and UID. */
  readonly completeCreate?: (object: KubeObject, context: RequestContext) => Promise<KubeObject>;
  /** What this client's lists and watches show in place of each object. Undefined: the whole object. */
  readonly redactionFor?: (context: RequestContext) => ((object: CachedObject) => CachedObject) | undefined;
  /** One request can change several objects of this kind, which then have the same resource version. */
  readonly sharesRevisions?: boolean;
  /** The garbage collector does not watch this kind, so a deletion must not leave it a finalizer. */
  readonly ignoresPropagation?: boolean;
  /** The warning for a deletion that names no propagation policy. */
  readonly defaultPropagationWarning?: string;
  /** DELETE returns the deleted object instead of a Status. */
  readonly returnsDeleted?: boolean;
};

export type HooksOf = (kind: Kind) => KindHooks;

export type Handler<Parts> = (parts: Parts, context: RequestContext, kind: Kind) => Promise<Answer>;

/** Handlers that replace the generic ones of a kind. */
export type KindHandlers<Parts> = {
  readonly verbs?: Readonly<Record<string, Handler<Parts>>>;
  /** The subresources that are read or connected to. */
  readonly subresources?: Readonly<Record<string, Handler<Parts>>>;
  /** The subresources that are created, by name. The empty name stands for a POST to the resource itself. */
  readonly actions?: Readonly<Record<string, Action<Parts>>>;
};
