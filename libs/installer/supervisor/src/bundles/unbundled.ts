// The third-party packages that stay outside the bundles. An installed copy has these and what they need, and no others.

/** These load native addons or data files from their own folder, so Node loads them from node_modules. */
export const unbundled: readonly string[] = ["@grpc/grpc-js", "@node-rs/crc32", "bcrypt", "lmdb", "msgpackr"];

/** Our sources load these with `createRequire`, which the bundler does not follow. */
export const loadedByRequire: readonly string[] = ["@peculiar/asn1-schema", "@peculiar/asn1-x509", "koffi"];
