// Names that only Keelson's own packages share. No release promises them.
export { LruCache } from "./lru-cache.ts";
export { memoizedOnFiles } from "./memoized-on-files.ts";
export { createOptionChecker, type OptionChecker, type OptionRules } from "./option-checker.ts";
