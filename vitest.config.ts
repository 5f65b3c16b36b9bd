import { availableParallelism } from "node:os";
import { defineConfig } from "vitest/config";
import { BaseSequencer, type TestSpecification } from "vitest/node";

/** The longest file first: begun last, it would keep one processor waiting for the other. */
class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const isLong = ({ moduleId }: TestSpecification): boolean => moduleId.endsWith("run-cluster-seed.test.ts");
    const sorted = await super.sort(files);
    return [...sorted.filter(isLong), ...sorted.filter((file) => !isLong(file))];
  }
}

export default defineConfig({
  test: {
    include: ["libs/**/*.test.ts", "services/**/*.test.ts", "deploy/**/*.test.ts", "test/**/*.test.ts"],
    // Those need the machine for themselves, or have run before: `test/run.ts`.
    exclude: [
      "**/node_modules/**",
      "test/e2e/**",
      "test/integration/event-log/**",
      "test/parity/**",
      "test/static/tidy/**",
      "**/proof/**",
    ],
    setupFiles: ["test/harness/property-seed.config.ts"],
    // The summary at the end of a run has a failure's message, but not its diff.
    chaiConfig: { truncateThreshold: 2_000 },
    testTimeout: 20_000,
    // Files of one worker share the modules they import: four times less work. No test may change what another one sees.
    isolate: false,
    // Node.js loads the modules itself, which is faster than Vite's runner. `vi.mock` is therefore not available.
    experimental: { viteModuleRunner: false, nodeLoader: false },
    // Otherwise V8 collects a worker's whole heap, which holds all modules, after every 64 MB of buffers.
    execArgv: ["--external-memory-accounted-in-global-limit"],
    // By default one processor stays free.
    maxWorkers: availableParallelism(),
    sequence: { sequencer: LongestFirst },
  },
});
