// The events of the change feed, as the API sends them and `keelson/feed` returns them. This file imports nothing,
// because its declarations are shipped to users.

/** Identifies an object. `group` is empty for the core group, and `namespace` for a cluster-scoped object. */
export type FeedRef = {
  readonly group: string;
  readonly resource: string;
  readonly namespace: string;
  readonly name: string;
};

/** The type of an object unless the caller of `follow` names another. */
export type FeedObject = {
  readonly apiVersion?: string;
  readonly kind?: string;
  readonly metadata: {
    readonly name?: string;
    readonly namespace?: string;
    readonly uid?: string;
    readonly resourceVersion: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
    readonly [field: string]: unknown;
  };
  readonly [field: string]: unknown;
};

/**
 * - `start`: no cursor was given.
 * - `restore`: the cursor is from another store, such as the one before a restore.
 * - `gap`: changes after the cursor are no longer kept, or are from a namespace that has been replaced.
 * - `scope`: the cursor is from a feed of other kinds, namespaces, labels or prefixes, or with another choice about Secrets.
 * - `refresh`: only in a relay's stream, which has lost a message since its last snapshot began. No change is skipped.
 */
export type ResetReason = "start" | "restore" | "gap" | "scope" | "refresh";

/** A feed that is given `cursor` continues with the event after this one. */
type Positioned = { readonly cursor: string; readonly revision: number };

/** The consumer must discard its state. A snapshot of `revision` follows. */
export type ResetEvent = Positioned & {
  readonly type: "reset";
  readonly reason: ResetReason;
  /** The kinds of a cluster's feed, each as `PLURAL`, `PLURAL.GROUP` or `*`. A refresh does not repeat them. */
  readonly kinds?: readonly string[];
};

/** One object of a snapshot. */
export type SnapshotEvent<T> = Positioned & { readonly type: "snapshot"; readonly ref: FeedRef; readonly after: T };

/** The snapshot is complete. */
export type SyncedEvent = Positioned & { readonly type: "synced" };

/** A newer cursor, sent while there is nothing else to send. With `isCurrent`, the feed has caught up with the store. */
export type BookmarkEvent = Positioned & { readonly type: "bookmark"; readonly isCurrent: boolean };

export type Author = {
  /** The authenticated user. It is empty if the store made the change, as when an Event expires. */
  readonly user: string;
  /** The authenticated user, if that one impersonated `user`. */
  readonly impersonator?: string | undefined;
  /** The user agent and the command, as the client stated them. */
  readonly agent?: string | undefined;
  readonly command?: string | undefined;
  /** Only in a recording: how `user` is known. */
  readonly from?: string | undefined;
};

/** What is known about the request that made a change. */
export type Origin = {
  /** When the request arrived, in RFC 3339. */
  readonly time?: string | undefined;
  readonly author: Author;
  /** The request's Audit-ID. */
  readonly requestId?: string | undefined;
  /** The request's W3C trace context. */
  readonly traceparent?: string | undefined;
};

export type ChangeEvent<T> = Positioned &
  Origin & {
    readonly ref: FeedRef;
    /** True if the next change belongs to the same transaction. */
    readonly hasMore?: true;
    /** The object was updated, and its labels made it enter the selection (a `create`) or leave it (a `delete`). */
    readonly selection?: "entered" | "left";
  } & (
    | { readonly type: "create"; readonly before?: undefined; readonly after: T }
    | { readonly type: "update"; readonly before: T; readonly after: T }
    | { readonly type: "delete"; readonly before: T; readonly after?: undefined }
  );

export type FeedEvent<T = FeedObject> = ResetEvent | SnapshotEvent<T> | SyncedEvent | ChangeEvent<T> | BookmarkEvent;

/** What a cluster's feed includes. */
export type FeedSelection = {
  /** Any names that kubectl accepts. The default is `*`, which stands for all kinds except Leases and Events. */
  readonly kinds?: readonly string[] | undefined;
  /** The default is all namespaces. A cluster-scoped kind is included whole if `kinds` names it. */
  readonly namespaces?: readonly string[] | undefined;
  /** Only objects with these labels, in kubectl's syntax: `app=web,tier!=test`. */
  readonly labelSelector?: string | undefined;
  /** Sends the values of Secrets instead of placeholders. */
  readonly showSecrets?: boolean | undefined;
};
