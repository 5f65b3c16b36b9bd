// The interface of every service: start, readiness and stop.

/** A running part of the system. `stop` ends streams with the right status, flushes and resolves within 5 s. */
export interface Service {
  start(): Promise<void>;
  stop(): Promise<void>;
  /** How much longer than that `stop` may take. */
  readonly extraStopMs?: number;
  /** Reasons for not being ready to serve; empty when ready. Absent: ready once `start` resolved. */
  notReady?(): readonly string[];
}
