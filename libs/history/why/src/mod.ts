// `keelson why`: what is wrong with an object, and the change behind it.
export type { Verdict } from "./diagnosis/verdict.ts";
export type { ExplainedFinding } from "./diagnosis/explained-finding.ts";
export { type Dump, examineDump } from "./examine/dump.ts";
export { type Explanation, problemsOf, why } from "./why.ts";
