// What only Keelson's own packages use.
export { displayName, refKey, resourceName } from "./cluster/object-ref.ts";
export { ReferenceGraph, type Use, type Users } from "./graph/reference-graph.ts";
export { presentable } from "./text.ts";
