// Names that only Keelson's own packages use. No release promises them.
export { readKubeletConfiguration } from "./config-file.ts";
