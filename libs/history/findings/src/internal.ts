// What only Keelson's own packages use.
export { displayName, refKey, resourceName } from "./cluster/object-ref.ts";
export { isReady, labelsOf } from "./cluster/pods.ts";
export { rootCertificates } from "./cluster/settings.ts";
export { templateOf } from "./cluster/workloads.ts";
export { ReferenceGraph, type Use, type Users } from "./graph/reference-graph.ts";
export { logBytesMax } from "./limits.ts";
export { isMissingLog } from "./logs/lines.ts";
export { wantedLogs } from "./logs/requests.ts";
export { presentable } from "./text.ts";
