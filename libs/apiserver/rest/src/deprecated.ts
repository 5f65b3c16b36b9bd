// Deprecated aliases of renamed exports, kept for programs written against earlier releases.

/** @deprecated Use `missingPermissions`. */
export { missingPermissions as missingRights } from "./rbac/missing-permissions.ts";
/** @deprecated Use `GeneratedFields`. */
export type { GeneratedFields as Drawn } from "./verbs/strategy.ts";
