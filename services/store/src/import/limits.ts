// Bounds of the import from a running etcd.

/** One page of the comparison has at most this many keys, and about this many bytes. */
export const comparePageKeys = 2_000;
export const comparePageBytes = 4 * 1024 * 1024;
/** Changed keys that one transaction reads. etcd's default `--max-txn-ops` is 128. */
export const compareTxnKeys = 64;
/** Beyond this many changed keys that wait for their comparison, all keys are compared again instead. */
export const changedKeysMax = 1_000_000;
/** The pause between two rounds of comparing changed keys. The switch compares what has changed in the last one. */
export const compareIntervalMs = 250;
/** How often the disk space of replaced values is freed, since an import may run for days. */
export const reclaimIntervalMs = 1_000;
/** How often a change of users and roles is looked for before the switch. */
export const authCheckMs = 30_000;
/** The pause after etcd could not be reached. */
export const sourceRetryMs = 2_000;
/** A download that gets no bytes for this long has failed. */
export const snapshotSilenceMs = 60_000;
/** How long the events of the snapshot's revision are waited for. If that is compacted, etcd may not have them. */
export const pastEventsMs = 60_000;
export const compactedEventsMs = 3_000;
/** The interval and the timeout of the pings that show that etcd is still the same process. */
export const sessionPingMs = 10_000;
export const sessionTimeoutMs = 20_000;
/** Leases whose TTL is asked for at the same time. */
export const leaseReadersMax = 64;
/** By default, etcd must have taken no write for this long before a switch. An idle kube-apiserver writes every 10 s. */
export const quietMsDefault = 15_000;
export const quietPollMs = 100;
/** The number of revisions whose time and first key are remembered, and the number of keys that a message names. */
export const recentWritesMax = 10_000;
export const namedKeysMax = 10;
/** A switch begins again when a lease expires during it, at most this often. */
export const switchAttemptsMax = 5;
/** How long a member may take to reach the revision of a switch, and how often it looks. */
export const catchUpMs = 10_000;
export const catchUpPollMs = 10;
/** A member that has prepared a switch follows etcd again if it hears nothing for this long. */
export const preparedMs = 60_000;
/** The timeout of a call between members. A commit gets longer, since its failure cannot be undone. */
export const peerCallMs = 30_000;
export const commitMs = 600_000;
/** The largest message between members, which holds all leases. */
export const peerMessageBytesMax = 128 * 1024 * 1024;
/** How much of a key a message quotes. */
export const quotedKeyBytesMax = 200;
