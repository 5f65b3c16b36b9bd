// The API client's interface: typed objects in, outcomes out. A rejection by the server is a value (`ok: false`). Only
// transport failures throw: AppError `api.unreachable` (no server answered, and nothing was written) and `api.uncertain`
// (a write may have taken effect). A write that is answered with a 5xx other than 503 may have taken effect too.
import type { ObjectKey, ObjectLike, PatchType, ResourceType } from "@keelson/api";
import type { TraceParent } from "@keelson/ports";

/** A rejected request, as described by the server's Status. */
export type ApiFailure = {
  /** HTTP status code. */
  readonly code: number;
  /** `NotFound`, `AlreadyExists`, `Conflict`, `Invalid`, `Expired`, `Forbidden`, `TooManyRequests`, … */
  readonly reason: string;
  readonly message: string;
  readonly details?: unknown;
  readonly retryAfterSeconds?: number | undefined;
};

export type ApiOutcome<T> =
  | { readonly ok: true; readonly object: T }
  | { readonly ok: false; readonly status: ApiFailure };

/** What caused a request. It is sent with the request and stored with the resulting revision. */
export type RequestCause = {
  readonly traceparent?: TraceParent | undefined;
  /** Revision of the object that the writer acted on. */
  readonly parentRevision?: number | undefined;
  /** Human-readable reason, stored with the revision. */
  readonly why?: string | undefined;
};

/** A leader's permission to write. */
export type Authority = {
  /** Checked before every attempt. Once it is false nothing more is sent, and the call throws. */
  readonly holds: () => boolean;
  /**
   * Fencing token, `namespace/name/leaseTransitions/holderIdentity`. The write takes effect only if the Lease still
   * matches it, however late the write arrives. Otherwise it is rejected with `Conflict`.
   */
  readonly fence: string;
};

export type CallOptions = {
  readonly cause?: RequestCause | undefined;
  /** For the whole call including retries; default 10 s. */
  readonly timeoutMs?: number | undefined;
  /** Returns a 429 or a `Retry-After` response at once, instead of trying again. */
  readonly isRejectionFinal?: boolean | undefined;
  /** Set by callers that may only write while they are the leader. */
  readonly authority?: Authority | undefined;
};

export type ListOptions<T = never> = CallOptions & {
  /** All namespaces when absent. */
  readonly namespace?: string | undefined;
  readonly labelSelector?: string | undefined;
  readonly fieldSelector?: string | undefined;
  /** Objects per page, or fewer if they are too large to read; all pages are fetched at one revision. Default 500. */
  readonly pageSize?: number | undefined;
  /** Drops metadata.managedFields from each page as it arrives, to limit peak memory. */
  readonly withoutOwners?: boolean | undefined;
  /** Reduces each object to what should be kept; applied as each page arrives. */
  readonly transform?: ((object: T) => T) | undefined;
  /** Receives each page, and the next is fetched when it resolves. The result then has no items. */
  readonly onPage?: ((page: ObjectList<T>) => Promise<void> | void) | undefined;
  readonly resourceVersion?: string | undefined;
  readonly resourceVersionMatch?: "Exact" | "NotOlderThan" | undefined;
};

export type ObjectList<T> = {
  readonly items: readonly T[];
  readonly revision: number;
  /** On a page for `onPage`: the revision as the server wrote it, which is exact also above 2^53. */
  readonly resourceVersion?: string | undefined;
};

export type WriteOptions = CallOptions & {
  readonly subresource?: string | undefined;
  readonly fieldManager?: string | undefined;
};

export type PatchOptions = WriteOptions & {
  readonly type: PatchType;
  /** Only for `apply`. */
  readonly force?: boolean | undefined;
};

export type DeleteOptions = CallOptions & {
  readonly uid?: string | undefined;
  readonly resourceVersion?: string | undefined;
  readonly propagation?: "Background" | "Foreground" | "Orphan" | undefined;
  /** Runs authorization and admission, and deletes nothing. */
  readonly dryRun?: boolean | undefined;
  readonly gracePeriodSeconds?: number | undefined;
};

export type WatchOptions = {
  readonly namespace?: string | undefined;
  readonly labelSelector?: string | undefined;
  readonly fieldSelector?: string | undefined;
  /** Start after this revision. If absent, the watch begins with the current state. */
  readonly revision?: number | undefined;
  /** Takes the place of `revision`, for a server whose versions a number does not hold. */
  readonly resourceVersion?: string | undefined;
  /** How long the server keeps the stream open before ending it normally. */
  readonly timeoutSeconds?: number | undefined;
  /** Keeps metadata.managedFields, which are otherwise dropped. */
  readonly withOwners?: boolean | undefined;
};

export type WatchEvent<T> =
  | {
      readonly type: "ADDED" | "MODIFIED" | "DELETED";
      readonly object: T;
      readonly revision: number;
      readonly traceparent?: TraceParent | undefined;
    }
  | { readonly type: "BOOKMARK"; readonly revision: number; readonly resourceVersion?: string | undefined }
  | { readonly type: "ERROR"; readonly status: ApiFailure };

/** One watch stream. Iterating throws AppError `net.*` when the connection is cut; it is not resumed by itself. */
export interface ApiWatch<T> {
  readonly events: AsyncIterable<WatchEvent<T>>;
  cancel(): void;
}

export interface ApiClient {
  get<T extends ObjectLike>(
    type: ResourceType<T>,
    key: ObjectKey,
    options?: CallOptions & { readonly subresource?: string },
  ): Promise<ApiOutcome<T>>;
  /** Every object at one revision, however many pages it takes. */
  list<T extends ObjectLike>(type: ResourceType<T>, options?: ListOptions<T>): Promise<ApiOutcome<ObjectList<T>>>;
  create<T extends ObjectLike>(
    type: ResourceType<T>,
    object: T,
    options?: CallOptions & { readonly fieldManager?: string },
  ): Promise<ApiOutcome<T>>;
  /** POST to a subresource: `pods/binding`, `pods/eviction`, `serviceaccounts/token`. */
  createSubresource<Answer>(
    type: ResourceType,
    key: ObjectKey,
    subresource: string,
    body: unknown,
    options?: CallOptions,
  ): Promise<ApiOutcome<Answer>>;
  /** Replaces; refused with `Conflict` unless `metadata.resourceVersion` is current. */
  update<T extends ObjectLike>(type: ResourceType<T>, object: T, options?: WriteOptions): Promise<ApiOutcome<T>>;
  patch<T extends ObjectLike>(
    type: ResourceType<T>,
    key: ObjectKey,
    patch: unknown,
    options: PatchOptions,
  ): Promise<ApiOutcome<T>>;
  /** Returns the object if it still exists (terminating), otherwise a success Status. */
  delete(type: ResourceType, key: ObjectKey, options?: DeleteOptions): Promise<ApiOutcome<unknown>>;
  /** Deletes all objects of a resource in a namespace and returns them. */
  deleteCollection(
    type: ResourceType,
    namespace: string,
    options?: CallOptions,
  ): Promise<ApiOutcome<readonly ObjectLike[]>>;
  watch<T extends ObjectLike>(type: ResourceType<T>, options: WatchOptions): Promise<ApiOutcome<ApiWatch<T>>>;
  /** Any GET, decoded from JSON: discovery, `/version`, metrics of aggregated APIs. */
  read(path: string, options?: CallOptions): Promise<ApiOutcome<unknown>>;
  close(): void;
}
