// Checks whether an address accepts TCP connections. A refused connection is evidence that a peer's process has exited.

/** `silent`: no reply in time, which proves nothing. */
export type ProbeAnswer = "accepted" | "refused" | "silent";

export interface NetProbe {
  /** Opens and closes a plain connection to `host:port` or `unix:/path`. Never rejects. */
  probe(address: string, timeoutMs: number): Promise<ProbeAnswer>;
}
