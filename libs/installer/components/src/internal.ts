// What only Keelson's own packages use.
export { changedExtraArgs } from "./extra-args.ts";
export { flagObjection } from "./flag-objection.ts";
export { readAt } from "./images/archive-files.ts";
export { decompressed } from "./images/decompress.ts";
export { tarMembers, type TarSource } from "./images/tar-members.ts";
