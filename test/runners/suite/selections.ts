// What `npm test` runs for each value of KEELSON_TESTS: passes of vitest, and programs that count as one test each.
import { type Group, groups, type Tier } from "./tiers.ts";

export type Step = { readonly name: string; readonly args: readonly string[] };

export type Selection = {
  /** Arguments of `vitest run`. */
  readonly passes: readonly Step[];
  /** Arguments of `node`. */
  readonly programs: readonly Step[];
};

const tidy: Step = { name: "tidy", args: ["--config", "test/static/tidy/vitest.config.ts", "--no-isolate"] };

/** These suites run whole clusters in one process, or against S3. Together they take as long as all other unit tests. */
const simulatedClusters = ["test/sim/**", "test/judges/history/**", "test/judges/backup/**", "test/plan/**"];
const propertyTests = "**/*.prop.test.ts";

const compat: Step = { name: "compat: what earlier releases offered is there", args: ["test/compat/main.ts"] };

/** The groups of end-to-end tests that CI leaves out. */
export const nightlyGroups: readonly Group[] = groups.filter(({ tier }) => tier !== "quick" && tier !== "ci");

/**
 * `quick` is the default, and must end within five minutes on two cores. `all` is CI. The others are the tiers that CI leaves
 * out, and each of their groups by itself.
 */
export const selections: Readonly<Record<string, Selection>> = {
  quick: { passes: [tidy, unit([...simulatedClusters, propertyTests]), endToEnd("quick")], programs: [] },
  all: { passes: [tidy, unit([]), endToEnd("quick", "ci")], programs: [compat, simulation(20)] },
  slow: { passes: [endToEnd("slow")], programs: [] },
  machines: { passes: [endToEnd("machines")], programs: [] },
  ...Object.fromEntries(nightlyGroups.map((group) => [group.name, { passes: [passOf([group])], programs: [] }])),
};

function unit(leftOut: readonly string[]): Step {
  return { name: "unit and integration", args: leftOut.map((pattern) => `--exclude=${pattern}`) };
}

function endToEnd(...tiers: readonly Tier[]): Step {
  return passOf(groups.filter(({ tier }) => tiers.includes(tier)));
}

export function passOf(chosen: readonly Group[]): Step {
  const projects = chosen.map(({ name }) => `--project=${name}`);
  return { name: "end to end", args: ["--config", "test/e2e/vitest.config.ts", ...projects] };
}

function simulation(seeds: number): Step {
  return {
    name: `simulation: ${seeds} seeds of the store, each twice`,
    args: ["test/sim/main.ts", "--seed=1001", `--seeds=${seeds}`, "--workers=2", "--quiet"],
  };
}
