// Deprecated aliases of renamed exports, kept for programs written against earlier releases.

/** @deprecated Use `missingPermissions`. */
export { missingPermissions as missingRights } from "./rbac/missing-permissions.ts";
/** @deprecated Use `GeneratedFields`. */
export type { GeneratedFields as Drawn } from "./verbs/strategy.ts";
/** @deprecated Use `childAt`, `objectsAt`, `numberAt`, `stringsAt` and `stringAt` of `@keelson/api`. */
export { childAt as child, objectsAt as items, numberAt, stringsAt as strings, stringAt as textAt } from "@keelson/api";
