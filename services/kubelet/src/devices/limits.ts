// Limits of device plug-ins.

/** For each call to a plug-in. */
export const callTimeoutMs = 30_000;
/** How long a resource stays in the node's capacity after its plug-in has gone, as upstream. */
export const pluginGraceMs = 5 * 60_000;
/** The pause before the kubelet connects again to a plug-in that has gone, or tries again to serve its sockets. */
export const reconnectMs = 5_000;
export const requestBytesMax = 64 * 1024;
