// Records any cluster into a store that the history reads.
export type { Announcements } from "./announcements.ts";
export { actionOf } from "./authors/known-requests.ts";
export { describeCluster, isSameCluster, readIdentity } from "./identity.ts";
export type { RecorderOptions, SavedRecording } from "./recorder.ts";
export { Recorder, requireSameCluster, stoppedStatus } from "./recorder.ts";
export { connectionsMax } from "./limits.ts";
