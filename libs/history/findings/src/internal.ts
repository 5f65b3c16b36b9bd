// What only Keelson's own packages use.
export { displayName, refKey, resourceName } from "./cluster/object-ref.ts";
export { ReferenceGraph, type Use, type Users } from "./graph/reference-graph.ts";
export { logBytesMax } from "./limits.ts";
export { isMissingLog } from "./logs/lines.ts";
export { wantedLogs } from "./logs/requests.ts";
export { presentable } from "./text.ts";
