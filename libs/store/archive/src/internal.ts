// Names that only Keelson's own packages use. No release promises them.
export { segmentSizeMax } from "./retention.ts";
export { relabelArchive } from "./relabel.ts";
