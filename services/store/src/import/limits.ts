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
/** How long the events of a past revision are waited for. etcd sends them within 100 ms, if it has them. */
export const pastEventsMs = 3_000;
/** Leases whose TTL is asked for at the same time. */
export const leaseReadersMax = 64;
/** etcd must take no write for this long before a switch is committed. */
export const quietMs = 300;
/** A switch begins again when a lease expires during it, at most this often. */
export const switchAttemptsMax = 5;
/** How long a member may take to reach the revision of a switch, and how often it looks. */
export const catchUpMs = 10_000;
export const catchUpPollMs = 10;
/** A member that has prepared a switch follows etcd again if it hears nothing for this long. */
export const preparedMs = 60_000;
/** The timeout of a call between members. */
export const peerCallMs = 30_000;
/** The largest message between members, which holds all leases and the last revision. */
export const peerMessageBytesMax = 128 * 1024 * 1024;
/** How much of a key a message quotes. */
export const quotedKeyBytesMax = 200;
