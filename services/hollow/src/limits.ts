// Limits of the hollow runtime. At each limit it rejects work or slows down, so that memory stays bounded.

/** Containers per node, running or exited; beyond this, creation fails with RESOURCE_EXHAUSTED. */
export const containersPerNodeMax = 4_000;
/** Sandboxes per node, ready or stopped. */
export const sandboxesPerNodeMax = 2_000;
/** Steps that a program may take without time passing; after that it resumes a second later. */
export const programStepsPerInstantMax = 500;
/** Characters of a shell script; a longer one counts as a program that never ends. */
export const scriptLengthMax = 20_000;
/** Nesting of loops and conditions in a script. */
export const scriptDepthMax = 20;
/** Files a container remembers having created. */
export const filesPerContainerMax = 1_000;
/** Characters that a shell variable keeps. */
export const variableLengthMax = 4_096;
/** Events queued for a slow subscriber; beyond this the stream is closed and the kubelet relists. */
export const eventsPerSubscriberMax = 10_000;
/** Log lines waiting to be written per node; further ones are dropped. */
export const pendingLogLinesMax = 20_000;
/** Bytes of a request on the CRI socket. */
export const requestBytesMax = 16 * 1024 * 1024;

/** In a fleet, an init container that succeeds within this time takes none, so that its pod starts with one write. */
export const instantInitMsMax = 500;
/** A fleet looks at a pod whose next change is further away than this after this time. */
export const podWakeMsMax = 3_600_000;
/** Concurrent writes per resource in a fleet. */
export const nodeWritesMax = 16;
/** 5,000 nodes keep renewing every 10 s while a request takes up to half a second. */
export const leaseWritesMax = 256;
export const podWritesMax = 32;
/** Initial and maximum backoff after a failed write. */
export const retryMinMs = 100;
export const retryMaxMs = 10_000;

/** Bytes in all files of a container. */
export const fileBytesPerContainerMax = 16 * 1024 * 1024;
/** Bytes of an archive that `kubectl cp` sends: the files, and their headers. */
export const tarBytesMax = fileBytesPerContainerMax + 4 * 1024 * 1024;
/** Bytes of a long name in such an archive. */
export const tarNameBytesMax = 8_192;
/** Standard input that a program has not read yet; further input is dropped. It exceeds `tarBytesMax`, so `tar` notices. */
export const pendingInputBytesMax = 2 * tarBytesMax;
/** A program whose client reads slowly tries again after this time. */
export const slowClientRetryMs = 20;
/** Streaming URLs that were handed out and not used yet, and how long each is valid. Both are upstream's. */
export const pendingStreamsMax = 1_000;
export const streamUrlLifeMs = 60_000;
