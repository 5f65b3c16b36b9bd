// The steps of `npm run release`, in the order in which they run. Everything that is not here belongs to the nightly run.
import { join } from "node:path";
import type { TierSettings } from "../tiers.ts";

export type ReleaseStep = TierSettings & {
  readonly name: string;
  /** The arguments of the step's program, one list for each command. `scratch` is an empty folder for its files. */
  readonly commands: (run: { readonly seed: number; readonly scratch: string }) => readonly (readonly string[])[];
};

/** This step runs again when a check is resumed on another commit, because the fix may have broken anything. */
export const ciStep = "ci";

const chaosScenarios = [
  "leader-kill",
  "leader-pause",
  "partition-leader",
  "kill-everything",
  "disk-full",
  "fsync-error",
  "power-loss",
  "file-damage",
  "nats-kill-all",
];

export function releaseSteps(version: string): readonly ReleaseStep[] {
  return [
    { name: ciStep, program: "bash", runsSources: true, commands: () => [[".ci/run"]] },
    {
      name: "files",
      program: "bash",
      runsSources: true,
      commands: ({ scratch }) => [[".ci/release", `v${version}`, join(scratch, "files")]],
    },
    {
      name: "package",
      selection: "slow",
      commands: () => [
        ["test/run.ts", "test/e2e/package.test.ts"],
        ["test/run.ts", "test/e2e/manual.test.ts"],
      ],
    },
    { name: "incidents", selection: "e2e-incidents", commands: () => [["test/run.ts"]] },
    {
      name: "upgrade",
      selection: "machines",
      commands: () => [["test/run.ts", "test/e2e/machines-upgrade-encryption.test.ts"]],
    },
    {
      name: "seeds",
      runsSources: true,
      commands: ({ seed }) => [
        simulation("store", seed),
        simulation("cluster", seed),
        // Each seed runs once, as at night. A batch must produce every kind of event, which needs many seeds.
        [...simulation("ledger", seed), "--once"],
        [...simulation("failover", seed), "--once"],
        [...simulation("recoveries", seed), "--once"],
        ["test/sim/lifecycle/main.ts", `--seed=${seed}`, "--seeds=4000"],
        ["test/judges/backup/judge/main.ts", `--seed=${seed}`, "--seeds=400"],
      ],
    },
    {
      name: "chaos",
      commands: ({ seed }) => [
        ["chaos/run.ts", `--seed=${seed}`, ...chaosScenarios],
        ["test/ledger/main.ts", "client-go", `--seed=${seed}`, "--faults=20"],
      ],
    },
    { name: "failover", commands: ({ seed }) => [["chaos/run.ts", `--seed=${seed}`, "failover"]] },
    {
      name: "application",
      commands: ({ seed }) => [["chaos/run.ts", `--seed=${seed}`, "--faults=4", "application-power-cuts"]],
    },
    {
      name: "parity",
      commands: ({ seed }) => [
        ["test/parity/main.ts", `--seed=${seed}`],
        ["test/interop/conformance/main.ts", "--class=c,w"],
      ],
    },
  ];
}

function simulation(world: string, seed: number): readonly string[] {
  return ["test/sim/main.ts", `--world=${world}`, `--seed=${seed}`, "--minutes=3", "--workers=2", "--quiet"];
}
