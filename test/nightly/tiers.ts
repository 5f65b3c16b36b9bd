// The tiers of `npm run nightly`, in the order in which they run, and the commands of each.
import type { selections } from "../suite/selections.ts";

export type Budget = {
  /** Fresh for each run, and printed so that the run can be repeated. */
  readonly seed: number;
  /** Of each command that runs for as long as it is told to. */
  readonly minutes: number;
};

/** How the commands of a tier, or of a step of the release check, are run. */
export type TierSettings = {
  /** The program that gets the commands' arguments. Default: Node.js. */
  readonly program?: string;
  /** KEELSON_TESTS, for a tier of test files. */
  readonly selection?: keyof typeof selections;
  /** The simulator plants its bugs into the sources. Everything else runs the bundles. */
  readonly runsSources?: boolean;
};

export type NightlyTier = TierSettings & {
  readonly name: string;
  readonly summary: string;
  /** Arguments of `node`, one list for each command. */
  readonly commands: (budget: Budget) => readonly (readonly string[])[];
  /** Nothing installs the tier's programs, so the nightly workflow leaves it out. */
  readonly needsManualSetup?: boolean;
};

export const nightlyTiers: readonly NightlyTier[] = [
  {
    name: "e2e",
    summary: "end-to-end tests that are too slow for CI",
    selection: "slow",
    commands: () => [["test/run.ts"], ["deploy/bootstrap/run.cjs", "e2e", "secret-marker"]],
  },
  {
    name: "machines",
    summary: "clusters of several machines, from init to upgrades and disasters",
    selection: "machines",
    commands: () => [["test/run.ts"]],
  },
  {
    name: "nodes",
    summary: "nodes with real containers under faults",
    selection: "nodes",
    commands: () => [["test/run.ts"]],
  },
  {
    name: "docker",
    summary: "a node on Docker Engine; inconclusive unless Docker and cri-dockerd are installed",
    selection: "docker",
    needsManualSetup: true,
    commands: () => [["test/run.ts"]],
  },
  {
    name: "vm",
    summary: "the Debian package under systemd and cgroup v2, through reboots, a full disk and greedy pods",
    // As `npm run vm`, which installs the emulator.
    commands: () => [["deploy/bootstrap/run.cjs", "vm"]],
  },
  {
    name: "conformance",
    summary:
      "the tests modelled on Kubernetes' conformance suite, operators in Node and Go, envtest, and client-go over protobuf",
    commands: () => [
      ["test/conformance/main.ts", "--class=a,w,b,c"],
      ["test/operators/main.ts"],
      ["test/envtest/main.ts"],
      ["test/go-client/main.ts"],
    ],
  },
  {
    name: "gateway-api",
    summary:
      "Gateway API's conformance suite: the HTTP and gRPC profiles, and the extended features that are supported",
    commands: () => [["test/gateway-api/main.ts"]],
  },
  {
    name: "plan",
    summary: "200 generated changes, 200 edits and a Helm release, planned and then made on upstream's control plane",
    commands: ({ seed }) => [
      ["deploy/bootstrap/run.cjs", "plan-parity", `--seed=${seed}`],
      ["test/helm/main.ts", "--rollback"],
    ],
  },
  {
    name: "chaos",
    summary: "every fault scenario on real processes, and the lies that its checkers must find",
    commands: ({ seed }) => [
      ["chaos/run.ts", `--seed=${seed}`, "all"],
      ["chaos/run.ts", `--seed=${seed}`, "planted"],
    ],
  },
  {
    name: "application",
    summary: "an application's clients with iptables and VXLAN, under default-deny, and in 30 minutes of overload",
    commands: ({ seed }) => [
      ["chaos/run.ts", "application-power-cuts", "--extra-args=kube-proxy.proxy-mode=iptables,pod-network.mode=vxlan"],
      ["chaos/run.ts", "application", "--default-deny"],
      ["chaos/run.ts", `--seed=${seed}`, "--seconds=1800", "application-overload"],
    ],
  },
  {
    name: "operator-chaos",
    summary: "keelson chaos operator must find each bug planted in a Go operator, and nothing in the correct one",
    commands: () => [["test/operators/planted/main.ts"]],
  },
  {
    name: "backup",
    summary: "20 restores after all disks were destroyed under load, 2,000 generated mishaps, and the archive's size",
    commands: ({ seed }) => [
      ["test/backup/disasters/main.ts"],
      ["test/backup/mishaps/main.ts"],
      ["test/backup/judge/main.ts", `--seed=${seed}`, "--seeds=2000"],
      ["test/archive/main.ts"],
    ],
  },
  {
    name: "parity",
    summary:
      "the store's answers compared with etcd's, and all workload and effects scenarios with their recordings of upstream",
    commands: ({ seed }) => [
      ["test/parity/main.ts", `--seed=${seed}`],
      ["test/parity/main.ts", "workloads", "--replay"],
      ["test/parity/api/effects/main.ts"],
    ],
  },
  {
    name: "soak",
    summary: "a store under mixed load, pod churn on real nodes, and 2,000 short-lived applications: nothing may grow",
    commands: ({ seed, minutes }) => [
      ["test/soak/main.ts", `--seed=${seed}`, `--minutes=${minutes}`],
      ["chaos/run.ts", `--seed=${seed}`, `--minutes=${Math.ceil(minutes)}`, "soak"],
      ["test/soak/cluster/main.ts"],
    ],
  },
  {
    name: "fuzzing",
    summary: "property tests with fresh seeds and many more runs, then malformed traffic on a store",
    commands: ({ seed, minutes }) => [
      ["test/nightly/fuzz/main.ts", `--seed=${seed}`, `--minutes=${minutes}`],
      ["test/abuse/main.ts", `--seed=${seed}`, `--minutes=${minutes}`],
    ],
  },
  {
    name: "history",
    summary: "the judges of the history's access control, of why and of undo, and the bugs that each must find",
    runsSources: true,
    commands: ({ seed }) =>
      ["rights", "incidents", "twins"].flatMap((judge) => [
        [`test/history/${judge}/main.ts`, `--seed=${seed}`, "--seeds=1000"],
        ["test/sim/planted/main.ts", `--world=${judge}`, "--workers=2"],
      ]),
  },
  {
    name: "recording",
    summary: "keelson record against upstream's cluster, and why on recorded incidents",
    runsSources: true,
    commands: ({ seed }) => [
      ["deploy/bootstrap/run.cjs", "recording"],
      ["test/history/recording/incidents/main.ts", `--seed=${seed}`, "--seeds=500"],
    ],
  },
  {
    name: "ledger",
    summary: "every write happens exactly once: fresh seeds, planted bugs, real processes, and client-go",
    runsSources: true,
    commands: ({ seed }) => [
      ["test/sim/main.ts", "--world=ledger", `--seed=${seed}`, "--seeds=2000", "--workers=2", "--once", "--quiet"],
      ["test/sim/planted/main.ts", "--world=ledger", "--workers=2"],
      ["test/ledger/main.ts", "faults", `--seed=${seed}`, "--rounds=20"],
      ["test/ledger/main.ts", "client-go", `--seed=${seed}`],
    ],
  },
  {
    name: "recoveries",
    summary: "disasters and recoveries in a row: fresh seeds in the simulator, and a few on real processes",
    runsSources: true,
    commands: ({ seed }) => [
      ["test/sim/main.ts", "--world=recoveries", `--seed=${seed}`, "--seeds=2000", "--workers=2", "--once", "--quiet"],
      ["test/sim/recoveries/main.ts", `--seed=${seed}`, "--seeds=10"],
    ],
  },
  {
    name: "planted",
    summary: "the simulator must find every planted bug",
    runsSources: true,
    commands: () =>
      ["store", "cluster", "lifecycle"].map((world) => ["test/sim/planted/main.ts", `--world=${world}`, "--workers=2"]),
  },
  {
    name: "simulation",
    summary: "fresh seeds of the store, of the whole cluster and of the lifecycle commands",
    runsSources: true,
    commands: ({ seed, minutes }) => [
      ...["store", "cluster"].map((world) => [
        "test/sim/main.ts",
        `--world=${world}`,
        `--seed=${seed}`,
        `--minutes=${minutes}`,
        "--workers=2",
        "--quiet",
      ]),
      ["test/sim/lifecycle/main.ts", `--seed=${seed}`, `--seeds=${Math.ceil(minutes * 2_000)}`],
      ["test/sim/lifecycle/rollout/main.ts", `--seed=${seed}`, `--seeds=${Math.ceil(minutes * 500)}`],
    ],
  },
];
