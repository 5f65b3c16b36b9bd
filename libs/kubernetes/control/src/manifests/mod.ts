// `@keelson/control/manifests`: an entry point of its own, since it is loaded only when a manifests folder has files.
export type { ManifestFile } from "./applier.ts";
export { ManifestApplier } from "./applier.ts";
export type { ManifestObject } from "./documents.ts";
export { parseManifest } from "./documents.ts";
