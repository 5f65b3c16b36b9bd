// Makes one end of a TCP connection send a segment. An established socket discards any SYN, and answers it with a
// "challenge ACK" (RFC 5961, section 4), so the sender needs no sequence numbers and harms no connection.

export type TcpEnd = { readonly address: string; readonly port: number };

/** A SYN whose sequence number and window are 0. It claims to come from the other end of the receiver's connection. */
export type TcpChallenge = {
  readonly from: TcpEnd;
  readonly to: TcpEnd;
  /** A client gets a SYN-ACK, because connection tracking lets no plain SYN pass in that direction. */
  readonly receiver: "client" | "server";
};

export interface TcpChallenges {
  /** Sends each at once, or drops it. Throws AppError `net.cannot-listen` if the process may not open raw sockets. */
  send(challenges: readonly TcpChallenge[]): void;
}
