// Intervals and timeouts of the kubelet's side of fenced failover. The duration of the lease is in @keelson/api.
import { fenceLeaseMs, fenceWaitMs } from "@keelson/api";

/** A lease of four seconds survives two failed renewals. */
export const renewEveryMs = 1_000;
/** The wait for stamps after each request of one renewal. */
export const stampWaitsMs: readonly number[] = [10, 40, 200, 250, 250, 200];
/** Witnesses get this many requests before the API server is asked too. */
export const requestsBeforeApi = 3;
/** From the start of a ticket: after it has run out, and before a fence. */
export const discardAfterMs = (fenceLeaseMs + fenceWaitMs) / 2;
/** For each call of the API. An answer that takes much longer comes too late for its ticket. */
export const apiTimeoutMs = 2_000;
/** The time of this process and the one computed from /proc differ by less, unless the first is faked. */
export const clockAgreementMs = 1_500;
/** The pause between two comparisons of the pods with the Node's annotation, in memory, while any pod asks for a fence. */
export const compareEveryMs = 200;
/** The pause after a failed attempt to change that annotation. */
export const declareRetryMs = 1_000;
/** A pod's volumes are examined again after this time, since their CSIDriver may have been annotated. */
export const examineEveryMs = 60_000;
/** A stopping kubelet tries this long to release its pods from the lease. */
export const withdrawTimeoutMs = 3_000;
