// The protocols of Service ports.

export type Protocol = "TCP" | "UDP" | "SCTP";

/** Undefined for a protocol that cannot be forwarded. */
export function protocolOf(text: string | undefined): Protocol | undefined {
  if (text === undefined || text === "") return "TCP";
  return text === "TCP" || text === "UDP" || text === "SCTP" ? text : undefined;
}
