// Deprecated aliases of renamed exports, kept for programs written against earlier releases.

/** @deprecated Use `ForwardedQuery`. */
export type { ForwardedQuery as Errand } from "./answerer.ts";
/** @deprecated Use `UpstreamResponse`. */
export type { UpstreamResponse as PassedAnswer } from "./upstream-responses.ts";
/** @deprecated Use `upstreamQuery`. */
export { upstreamQuery as errandQuery } from "./upstream-responses.ts";
/** @deprecated Use `UpstreamCache`. */
export { UpstreamCache as PassedAnswers } from "./upstream-responses.ts";
/** @deprecated Use `responseForClient`. */
export { responseForClient as passOn } from "./upstream-responses.ts";
/** @deprecated Use `readUpstreamResponse`. */
export { readUpstreamResponse as readPassedAnswer } from "./upstream-responses.ts";
/** @deprecated Use `Transport`. */
export type { Transport as Way } from "./encoded-response.ts";
