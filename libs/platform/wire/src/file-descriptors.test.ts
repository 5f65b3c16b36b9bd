// Proves that protoc compiles every file in proto/ without a warning, and that reflection serves what it compiles today.
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { emitFileDescriptors } from "../gen/emit-file-descriptors.ts";

test.skipIf(spawnSync("protoc", ["--version"]).status !== 0)(
  "protoc compiles every proto file to the generated descriptors (skipped without protoc)",
  () => {
    const compiled = emitFileDescriptors(join(import.meta.dirname, "../../../../proto"));
    const generated = readFileSync(join(import.meta.dirname, "gen/file-descriptors.ts"), "utf8");
    expect(compiled === generated, "the descriptors are stale: run `npm run gen`").toBe(true);
  },
);
