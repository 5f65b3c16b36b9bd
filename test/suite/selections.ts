// What `npm test` runs for each value of KEELSON_TESTS: passes of vitest, and programs that count as one test each.
import { groups, type Tier } from "./tiers.ts";

export type Step = { readonly name: string; readonly args: readonly string[] };

export type Selection = {
  /** Arguments of `vitest run`. */
  readonly passes: readonly Step[];
  /** Arguments of `node`. */
  readonly programs: readonly Step[];
};

const tidy: Step = { name: "tidy", args: ["--config", "test/tidy/vitest.config.ts", "--no-isolate"] };

/** These suites run whole clusters in one process, or against S3. Together they take as long as all other unit tests. */
const simulatedClusters = ["test/sim/**", "test/history/**", "test/backup/**", "test/plan/**"];

const compat: Step = { name: "compat: what earlier releases offered is there", args: ["test/compat/main.ts"] };

/** `quick` is the default, and must end within five minutes on two cores. `all` is CI, and `npm run nightly` runs the others. */
export const selections = {
  quick: { passes: [tidy, unit(simulatedClusters), endToEnd("quick")], programs: [compat, simulation(20)] },
  all: { passes: [tidy, unit([]), endToEnd("quick", "ci")], programs: [compat, simulation(20)] },
  slow: { passes: [endToEnd("slow")], programs: [] },
  machines: { passes: [endToEnd("machines")], programs: [] },
  nodes: { passes: [endToEnd("nodes")], programs: [] },
  docker: { passes: [endToEnd("docker")], programs: [] },
} as const satisfies Readonly<Record<string, Selection>>;

function unit(leftOut: readonly string[]): Step {
  return { name: "unit, property, datadriven", args: leftOut.map((pattern) => `--exclude=${pattern}`) };
}

function endToEnd(...tiers: readonly Tier[]): Step {
  const projects = groups.filter(({ tier }) => tiers.includes(tier)).map(({ name }) => `--project=${name}`);
  return { name: "end to end", args: ["--config", "test/e2e/vitest.config.ts", ...projects] };
}

function simulation(seeds: number): Step {
  return {
    name: `simulation: ${seeds} seeds of the store, each twice`,
    args: ["test/sim/main.ts", "--seed=1001", `--seeds=${seeds}`, "--workers=2", "--quiet"],
  };
}
