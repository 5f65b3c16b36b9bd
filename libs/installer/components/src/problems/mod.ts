// The tracker of a cluster's problems and its notifications, as machines and local clusters share them.
export { type Destination, isDestinationUrl, type NotificationSettings, shownDestination } from "./destinations.ts";
export { heartbeatEveryMsMin } from "./limits.ts";
export type { TestResult } from "./notifier.ts";
export { decodeLog, encodeLog, logFile, saveText } from "./saved-files.ts";
export { ProblemTracker, type SharedLog, type Sharing, type TrackerRole } from "./tracker.ts";
export { trackerRoutes } from "./control-routes.ts";
export { memberProblems } from "./member-problems.ts";
