// Detects that another process has exited. A lifeline is a connection that the process's kernel keeps open as long as
// the process lives. If it closes and the address then refuses connections or belongs to another process, the process
// is dead. Silence proves nothing, since a hung process or a partitioned network keeps it open; a leader therefore also
// sends heartbeats on it.

export type Lifeline = {
  /** The `host:port` that serves the lifeline. */
  readonly address: string;
  /** A random id per process start, so that a new process at the same address is not mistaken for the old one. */
  readonly boot: string;
  /** Identifies the kernel and network namespace in which the address is valid; undefined if unknown. */
  readonly network?: string | undefined;
};

/**
 * Called for each heartbeat: silence for `patienceMs` from now means that the process has stalled. Undefined:
 * heartbeats cannot be received at the moment.
 */
export type OnBeat = (patienceMs: number | undefined) => void;

export interface Lifelines {
  /** This process's lifeline; undefined if it has none. */
  readonly own: Lifeline | undefined;
  /**
   * Calls `ended` once, when the process has provably exited. A process in another network must first have been reached
   * and recognised, because its address may belong to another machine here.
   */
  follow(lifeline: Lifeline, ended: () => void, beat?: OnBeat): { close(): void };
  /** Sends a heartbeat to the followers that asked for them, and returns their number. */
  beat(patienceMs: number): number;
}
