// Images that are loaded from archives, and the cluster's registries file. docs/workloads/images.md describes both.
export { archivePath, archivesDirectory, loadArchive, removeUnlistedArchives, storeCopy } from "./archive.ts";
export {
  changeCatalog,
  type NodeImageReport,
  otherArchitecture,
  readCatalog,
  readRegistries,
  refused,
  reportOf,
  type StoredRegistries,
  withArchive,
  writeRegistries,
} from "./catalog.ts";
export { syncEveryMs } from "./limits.ts";
export { NodeImages, readDesired } from "./node-images.ts";
export { normalizeReference } from "./reference.ts";
export { parseRegistries } from "./registries-file.ts";
