// ICMP echo over IPv4, as `ping` sends it. The kernel of the other machine replies, so a reply needs no process there.

/** The payload of an echo request or reply, and the address of the other side. The sender may be forged. */
export type EchoMessage = { readonly address: string; readonly payload: Uint8Array };

export interface EchoSocket {
  /** Sends an echo request at once, or drops it. Each one is a new flow to a stateful firewall. */
  send(request: EchoMessage): void;
  /** Takes the echo replies that this machine has received since the last call, for whichever program. */
  takeReplies(): readonly EchoMessage[];
  /** Takes the echo requests in the same way. The kernel has answered them. */
  takeRequests(): readonly EchoMessage[];
  close(): void;
}

export interface IcmpEcho {
  /** Throws AppError `net.cannot-listen` if the process may not open raw sockets. */
  open(): EchoSocket;
}
