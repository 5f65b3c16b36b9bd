// Limits of the client on @grpc/grpc-js.

/** The largest message in either direction, as in upstream's CRI client. A larger one fails its call with RESOURCE_EXHAUSTED. */
export const messageBytesMax = 16 * 1024 * 1024;
