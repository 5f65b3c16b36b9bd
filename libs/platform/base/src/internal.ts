// Names that only Keelson's own packages share. No release promises them.
export { mistypedName } from "./closest.ts";
export { LruCache } from "./lru-cache.ts";
export { memoizedOnFiles } from "./memoized-on-files.ts";
export { checkOptions, type OptionRules } from "./option-checker.ts";
export { joinPaths } from "./join-paths.ts";
export { scanTar } from "./tar-reader.ts";
export { fitsTarHeader, sizeOf, tar, type TarEntry } from "./tar-writer.ts";
