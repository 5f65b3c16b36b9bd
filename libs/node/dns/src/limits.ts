// Limits of messages, names and caches, each with what happens when it is reached.

/** A name in its wire form (RFC 1035 2.3.4); a longer one makes the message malformed. */
export const nameBytesMax = 255;
export const labelBytesMax = 63;
/** Records in one message; more make it malformed. */
export const recordsMax = 4_096;
/** Records after the question of a query (EDNS, a signature); more make it malformed. */
export const queryExtrasMax = 4;
/** Size of UDP responses to clients without EDNS (RFC 1035 4.2.1). */
export const plainPayloadBytes = 512;
/**
 * Size of UDP responses with EDNS, chosen to avoid IP fragmentation. Longer ones are truncated and have the TC bit set.
 */
export const payloadBytesMax = 1_232;
/** Size of TCP responses, whose length prefix has two bytes. Longer ones are truncated and have the TC bit set. */
export const messageBytesMax = 65_535;
/** Cached encoded responses. A full cache is emptied and refills on demand. */
export const cachedResponsesMax = 16_384;
/** Round-robin orders of the addresses of one response. */
export const rotationsMax = 8;
/** Cached upstream responses; the oldest is evicted first. */
export const upstreamResponsesMax = 10_000;
/** Length of a chain of ExternalName Services that is followed. */
export const aliasesMax = 8;
/** Longest time for which an upstream response is cached. */
export const upstreamTtlSecondsMax = 30;
