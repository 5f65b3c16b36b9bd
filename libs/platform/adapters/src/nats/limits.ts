// Limits and timers of the NATS client. The library's defaults take minutes to detect a half-open connection, and give
// up reconnecting after ten attempts.

export const natsLimits = {
  connectTimeoutMs: 2_000,
  reconnectWaitMinMs: 50,
  reconnectWaitMaxMs: 250,
  /** Two unanswered pings end a connection. */
  pingIntervalMs: 1_000,
  /** With one server, noticing sooner would gain nothing: there is no other to connect to. */
  soleServerPingIntervalMs: 5_000,
  pingsUnansweredMax: 2,
  /** The wait before the next attempt when a server has rejected the connection. */
  rejectedWaitMs: 500,
  /** Servers are reported as unreachable after this long. */
  unreachableReportMs: 10_000,
  /** A denied publish is reported for this long. */
  deniedPublishReportMs: 30_000,
  /** Different problems that are logged from one connection to the next. Later ones show only in the status. */
  loggedProblemsMax: 32,
  /** Published bytes after which the server is asked to confirm them. Far below what a publisher may have outstanding. */
  confirmEveryBytes: 256 * 1024,
  streamChangeTimeoutMs: 10_000,
  replayCreateTimeoutMs: 400,
  replayIdleHeartbeatMs: 500,
  replayInactiveMs: 5_000,
  drainTimeoutMs: 1_000,
  logRequestMs: 10_000,
  logDuplicateWindowMs: 60_000,
  /** Interval at which the file that lists the log stores is read. */
  logStoresRereadMs: 2_000,
} as const;
