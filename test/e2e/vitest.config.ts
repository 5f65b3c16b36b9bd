import { configDefaults, defineConfig } from "vitest/config";
import { batches, groups } from "../runners/suite/tiers.ts";

export default defineConfig({
  test: {
    root: ".",
    // Tests say themselves when they want real containers.
    env: { KEELSON_RUNTIME: process.env["KEELSON_RUNTIME"] ?? "hollow" },
    // The summary at the end of a run has a failure's message, but not its diff.
    chaiConfig: { truncateThreshold: 2_000 },
    testTimeout: 120_000,
    hookTimeout: 120_000,
    // Node.js loads the modules itself, which is faster than Vite's runner. `vi.mock` is therefore not available.
    experimental: { viteModuleRunner: false, nodeLoader: false },
    setupFiles: ["test/e2e/use-bundles.ts"],
    projects: groups.map(({ name, tier, include, batch }, i) => ({
      extends: true,
      test: {
        name,
        // In CI the files of one worker share their modules, whose loading would take longer than many of the tests.
        isolate: tier !== "quick" && tier !== "ci",
        include: [...include],
        exclude: [...configDefaults.exclude, ...groups.slice(0, i).flatMap((earlier) => earlier.include)],
        // The others run one file at a time, short groups first: on two cores a timeout would measure the neighbour.
        ...(batch !== undefined
          ? { maxWorkers: 2, sequence: { groupOrder: batches.indexOf(batch) } }
          : { fileParallelism: false, sequence: { groupOrder: batches.length + groups.length - i } }),
      },
    })),
  },
});
