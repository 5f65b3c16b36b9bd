// Loads the store's native addons at their first use. Imported statically, they would keep every command that shares a
// module with the store from starting on a system where they do not load.
import { createRequire } from "node:module";
import { AppError, messageOf } from "@keelson/base";

/** Throws AppError `program.missing`. */
export function requireAddon(name: "lmdb" | "@node-rs/crc32"): unknown {
  try {
    return createRequire(import.meta.url)(name);
  } catch (cause) {
    const [problem] = messageOf(cause).trim().split("\n");
    const needs = "npm's optional dependencies, and with glibc, 2.34 or later";
    throw new AppError(
      "program.missing",
      `the store's native addon ${name} does not load (${problem}); it needs ${needs}`,
      { cause },
    );
  }
}
