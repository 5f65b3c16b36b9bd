// Limits and timings of the announcer. A lost holder is replaced within `(probeMissesMax + 1) * probeTimeoutMs`.

/** Nodes that stand by for one address. It bounds the probes, whatever the size of the cluster. */
export const candidatesMax = 5;
export const probePeriodMs = 400;
export const probeTimeoutMs = 400;
/** A peer that misses this many probes in a row is lost. */
export const probeMissesMax = 3;
/** A stalled proxy keeps its addresses for this many probes, which end before the addresses can expire. */
export const stalledMissesMax = 12;
/** The kernel removes an address that is not renewed. The lifetime outlasts a restart of the proxy. */
export const lifetimeSeconds = 10;
export const renewEveryMs = 3_000;
/** The guard of the node's own sockets is written again, in case another program has deleted it. */
export const guardEveryMs = 30_000;
/** ARP is lossy, so an announcement is sent several times. */
export const announcementsCount = 3;
/** Concurrent runs of arping. */
export const announcingMax = 32;
/** How often the host's links are read again. */
export const linksMaxAgeMs = 10_000;
/** A node that cannot add addresses leaves them to the others for this long. */
export const backOffMs = 5_000;
