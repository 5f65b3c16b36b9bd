// What `keelson forget` erases, and which copies it leaves. The API server carries it out.
export type { ErasurePlan, ErasureResult, FormerRevision, PendingPlace } from "./contract.ts";
export { findCopies } from "./copies.ts";
export { withoutEarlierValues } from "./last-applied.ts";
export { type ErasureNote, noteIn, replacementOf } from "./replacement.ts";
export { findScope } from "./scope.ts";
