// What deploy/package needs to know about the programs and their bundles.
export { loadedByRequire, unbundled } from "./bundles/unbundled.ts";
export { mainOf, programNames } from "./own-modules/bundles.ts";
