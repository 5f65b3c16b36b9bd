// Limits of the streaming protocols. Data is never buffered whole; it is forwarded in the chunks in which it arrives.

/** Payload of a control frame that is read whole (bytes): headers of a SPDY stream. A longer one ends the connection. */
export const controlFrameBytesMax = 64 * 1024;
/** Payload of a WebSocket control frame (RFC 6455, section 5.5). */
export const webSocketControlBytesMax = 125;
/** Largest payload of one SPDY data frame: its length has 24 bits. */
export const spdyDataBytesMax = 0xff_ffff;
