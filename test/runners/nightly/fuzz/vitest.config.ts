import { defineConfig } from "vitest/config";
import { readSources } from "../../../static/tidy/sources.ts";

const properties = readSources()
  .filter(({ path }) => path.endsWith(".test.ts") && !path.startsWith("test/"))
  .filter(({ path, imports }) => path.endsWith(".prop.test.ts") || imports.includes("fast-check"));

export default defineConfig({
  test: {
    root: ".",
    include: properties.map(({ path }) => path),
    setupFiles: ["test/runners/nightly/fuzz/reseed.config.ts"],
    testTimeout: 600_000,
  },
});
