// What only Keelson's own packages use: the readers of archives.
export { readAt } from "./images/archive-files.ts";
export { decompressed } from "./images/decompress.ts";
export { tarMembers, type TarSource } from "./images/tar-members.ts";
