// The tiers of `npm run nightly`, in the order in which they run, and the commands of each. A tier that takes longer than
// `partMinutesMax` comes in parts, which are named TIER-SUBJECT. No part needs another one to have run.
import type { Scenario } from "../../../chaos/contract.ts";

export const partMinutesMax = 45;

export type Budget = {
  /** Fresh for each run, and printed so that the run can be repeated. */
  readonly seed: number;
  /** Of each command that runs for as long as it is told to. */
  readonly minutes: number;
};

/** How the commands of a part, or of a step of the release check, are run. */
export type TierSettings = {
  /** The program that gets the commands' arguments. Default: Node.js. */
  readonly program?: string;
  /** KEELSON_TESTS, for test files: a key of `selections` in test/runners/suite/selections.ts. */
  readonly selection?: string;
  /** The simulator plants its bugs into the sources. Everything else runs the bundles. */
  readonly runsSources?: boolean;
};

/** Arguments of `node`. */
type Command = readonly string[];

export type NightlyPart = TierSettings & {
  readonly name: string;
  /** Undefined: the part is a tier by itself. */
  readonly tier?: string;
  /** About how long it takes on two cores, with the default of `--minutes`. */
  readonly minutes: number;
  readonly summary: string;
  readonly commands: (budget: Budget) => readonly Command[];
  /** Nothing installs the part's programs, so the nightly workflow leaves it out. */
  readonly needsManualSetup?: boolean;
};

/** A new kind of scenario must be given a part here. */
const chaosSubjects = {
  store: "store",
  cluster: "cluster",
  feed: "cluster",
  nodes: "machines",
  failover: "machines",
  machines: "machines",
  application: "application",
} as const satisfies Record<Scenario["starts"], string>;

/** The soak makes at most 40 rounds a minute, and judges growth from 1,000 rounds on. Its default of 2,000 takes 55 minutes. */
const soakRounds = 1_520;

export const nightlyParts: readonly NightlyPart[] = [
  ...tier("e2e", [
    testFiles("e2e-store", 30, "the store with slow links, full disks, proxies, imports and replicas"),
    {
      ...testFiles("e2e-history", 43, "the change feed, undo, plan, the dashboard, and the search for leaked Secrets"),
      commands: () => [["test/run.ts"], ["deploy/bootstrap/run.cjs", "e2e", "secret-marker"]],
    },
    testFiles(
      "e2e-commands",
      35,
      "the packages, the manual and its tour, local clusters, test clusters and keelson chaos",
    ),
    testFiles("e2e-incidents", 6, "problems and alerts, why, undo, forget and the MCP server, on local clusters"),
  ]),
  ...tier("machines", [
    testFiles("machines-upgrades", 40, "several machines: upgrades, reboots, new settings and a new CA"),
    testFiles(
      "machines-recovery",
      43,
      "several machines: wiped disks, restores from backups, and takeovers by a standby",
    ),
    testFiles("machines-network", 29, "several machines: addresses, firewalls, DNS and load balancers"),
    testFiles(
      "machines-failover",
      40,
      "several machines: fenced pods never run twice, and lesser trouble replaces none",
    ),
    testFiles(
      "machines-operations",
      44,
      "several machines: init, join, reset, status, drills, images, volumes and databases",
    ),
  ]),
  testFiles("nodes", 37, "nodes with real containers under faults"),
  {
    ...testFiles("docker", 1, "a node on Docker Engine; inconclusive unless Docker and cri-dockerd are installed"),
    needsManualSetup: true,
  },
  ...tier("vm", [
    {
      name: "vm-restarts",
      minutes: 35,
      summary: "the Debian package under systemd, through a reboot, a power cut and a wrong clock",
      commands: inVirtualMachines("install", "reboot", "power-cut", "clock", "reset"),
    },
    {
      name: "vm-exhaustion",
      minutes: 40,
      summary: "the Debian package with greedy pods, a full disk and 110 pods",
      commands: inVirtualMachines("install", "memory-bomb", "fork-bomb", "full-disk", "many-pods", "reset"),
    },
    {
      name: "vm-network",
      minutes: 40,
      summary: "the Debian package with the host's firewalls, NFS, a second machine and WireGuard",
      commands: inVirtualMachines("install", "nftables", "ufw", "nfs", "join", "wireguard", "reset"),
    },
    {
      name: "vm-upgrade",
      minutes: 35,
      summary: "apt upgrades an earlier release while its pods run",
      commands: inVirtualMachines("install-earlier", "upgrade"),
    },
    {
      name: "vm-rollback",
      minutes: 35,
      summary: "upgrade --all under systemd installs a release, and rolls back a broken one",
      commands: inVirtualMachines("upgrade-all"),
    },
    {
      name: "vm-kubelet",
      minutes: 25,
      summary: "cgroups, OOM scores and sysctls compared with those of upstream's kubelet",
      commands: inVirtualMachines("cgroups"),
    },
    {
      name: "vm-lost-machine",
      minutes: 25,
      summary: "a worker loses power in a cluster with WireGuard and ufw",
      commands: inVirtualMachines("lost-machine"),
    },
  ]),
  {
    name: "conformance",
    minutes: 35,
    summary:
      "the tests modelled on Kubernetes' conformance suite, operators in Node and Go, envtest, and client-go over protobuf",
    commands: () => [
      ["test/interop/conformance/main.ts", "--class=a,w,b,c"],
      ["test/interop/operators/main.ts"],
      ["test/interop/envtest/main.ts"],
      ["test/interop/go-client/main.ts"],
    ],
  },
  {
    name: "gateway-api",
    minutes: 5,
    summary:
      "Gateway API's conformance suite: the HTTP and gRPC profiles, and the extended features that are supported",
    commands: () => [["test/interop/gateway-api/main.ts"]],
  },
  {
    name: "plan",
    minutes: 25,
    summary: "200 generated changes, 200 edits and a Helm release, planned and then made on upstream's control plane",
    commands: ({ seed }) => [
      ["deploy/bootstrap/run.cjs", "plan-parity", `--seed=${seed}`],
      ["test/helm/main.ts", "--rollback"],
    ],
  },
  ...tier("chaos", [
    {
      name: "chaos-store",
      minutes: 25,
      summary: "every fault scenario of the store, and the planted violations that the checkers must find",
      commands: ({ seed }) => [...chaosScenarios("store", seed), ["chaos/run.ts", `--seed=${seed}`, "planted"]],
    },
    {
      name: "chaos-cluster",
      minutes: 15,
      summary: "every fault scenario of a local cluster and of the change feed",
      commands: ({ seed }) => chaosScenarios("cluster", seed),
    },
    {
      name: "chaos-machines",
      minutes: 20,
      summary: "every fault scenario of nodes with real containers, and of several machines",
      commands: ({ seed }) => chaosScenarios("machines", seed),
    },
    {
      name: "chaos-application",
      minutes: 35,
      summary: "an application's clients during power cuts, partitions, reboots and overload",
      commands: ({ seed }) => chaosScenarios("application", seed),
    },
  ]),
  ...tier("application", [
    {
      name: "application-networks",
      minutes: 44,
      summary: "an application's clients with iptables and VXLAN, and under default-deny",
      commands: () => [
        [
          "chaos/run.ts",
          "application-power-cuts",
          "--extra-args=kube-proxy.proxy-mode=iptables,pod-network.mode=vxlan",
        ],
        ["chaos/run.ts", "application", "--default-deny"],
      ],
    },
    {
      name: "application-overload",
      minutes: 33,
      summary: "30 minutes in which an overloaded cluster may avoid no node",
      commands: ({ seed }) => [["chaos/run.ts", `--seed=${seed}`, "--seconds=1800", "application-overload"]],
    },
  ]),
  ...tier("operator-chaos", [
    {
      name: "operator-chaos-bugs",
      minutes: 40,
      summary: "keelson chaos operator must find each of ten bugs planted in a Go operator",
      commands: () => [["test/interop/operators/planted/main.ts", "bugs"]],
    },
    {
      name: "operator-chaos-correct",
      minutes: 30,
      summary: "keelson chaos operator must find nothing in 200 seeds of the correct operator",
      commands: () => [["test/interop/operators/planted/main.ts", "correct"]],
    },
  ]),
  {
    name: "backup",
    minutes: 15,
    summary: "20 restores after all disks were destroyed under load, 2,000 generated mishaps, and the archive's size",
    commands: ({ seed }) => [
      ["test/judges/backup/disasters/main.ts"],
      ["test/judges/backup/mishaps/main.ts"],
      ["test/judges/backup/judge/main.ts", `--seed=${seed}`, "--seeds=2000"],
      ["test/judges/archive/main.ts"],
    ],
  },
  {
    name: "parity",
    minutes: 25,
    summary:
      "the store's answers compared with etcd's, and all workload and effects scenarios with their recordings of upstream",
    commands: ({ seed }) => [
      ["test/parity/main.ts", `--seed=${seed}`],
      ["test/parity/main.ts", "identity", `--seed=${seed}`],
      ["test/parity/main.ts", "workloads", "--replay"],
      ["test/parity/api/effects/main.ts"],
    ],
  },
  ...tier("soak", [
    {
      name: "soak-load",
      minutes: 21,
      summary: "a store under mixed load, and pod churn on real nodes: nothing may grow",
      commands: ({ seed, minutes }) => [
        ["test/soak/main.ts", `--seed=${seed}`, `--minutes=${minutes}`],
        ["chaos/run.ts", `--seed=${seed}`, `--minutes=${minutes}`, "soak"],
      ],
    },
    {
      name: "soak-cluster",
      minutes: 44,
      summary: `${soakRounds} short-lived applications on one cluster: nothing may grow`,
      commands: () => [["test/soak/cluster/main.ts", `--rounds=${soakRounds}`]],
    },
  ]),
  {
    name: "fuzzing",
    minutes: 21,
    summary: "property tests with fresh seeds and many more runs, then malformed traffic on a store",
    commands: ({ seed, minutes }) => [
      ["test/runners/nightly/fuzz/main.ts", `--seed=${seed}`, `--minutes=${minutes}`],
      ["test/judges/abuse/main.ts", `--seed=${seed}`, `--minutes=${minutes}`],
    ],
  },
  ...tier("history", [
    historyJudge("rights", 12, "the history's access control"),
    historyJudge("incidents", 22, "why"),
    historyJudge("twins", 35, "undo"),
  ]),
  {
    name: "recording",
    minutes: 16,
    summary: "keelson record and the dashboard against upstream's cluster, and why on 500 recorded incidents",
    runsSources: true,
    commands: ({ seed }) => [
      ["deploy/bootstrap/run.cjs", "recording"],
      ["deploy/bootstrap/run.cjs", "recording", "--only=dashboard"],
      ["test/judges/history/recording/incidents/main.ts", `--seed=${seed}`, "--seeds=500"],
    ],
  },
  ...tier("ledger", [
    {
      name: "ledger-simulated",
      minutes: 25,
      summary: "every write happens exactly once: 2,000 fresh seeds, and the ledger's planted bugs",
      runsSources: true,
      commands: ({ seed }) => [freshSeeds("ledger", seed), plantedBugs("ledger")],
    },
    {
      name: "ledger-processes",
      minutes: 25,
      summary: "the ledger through 200 faults on real processes, and client-go through 100 kills and 100 pauses",
      runsSources: true,
      commands: ({ seed }) => [
        ["test/ledger/main.ts", "faults", `--seed=${seed}`, "--rounds=20"],
        ["test/ledger/main.ts", "client-go", `--seed=${seed}`],
      ],
    },
  ]),
  {
    name: "failover-simulated",
    minutes: 10,
    summary: "two holders of a fenced identity never interleave: 2,000 fresh seeds, and the planted bugs",
    runsSources: true,
    commands: ({ seed }) => [freshSeeds("failover", seed), plantedBugs("failover")],
  },
  {
    name: "recoveries",
    minutes: 20,
    summary: "disasters and recoveries in a row: 2,000 fresh seeds in the simulator, and ten on real processes",
    runsSources: true,
    commands: ({ seed }) => [
      freshSeeds("recoveries", seed),
      ["test/sim/recoveries/main.ts", `--seed=${seed}`, "--seeds=10"],
    ],
  },
  ...tier("damage", [
    {
      name: "damage-simulated",
      minutes: 10,
      summary: "2,000 fresh seeds in which the files of one to three members are damaged, also during a repair",
      runsSources: true,
      commands: ({ seed }) => [freshSeeds("damage", seed)],
    },
    {
      name: "damage-processes",
      minutes: 30,
      summary: "500 flipped bits, and each file cut, deleted and put back, on real processes under etcd's Go client",
      commands: ({ seed }) => [["test/judges/damage/main.ts", `--seed=${seed}`]],
    },
  ]),
  ...tier("planted", [
    {
      name: "planted-store",
      minutes: 10,
      summary: "the simulator must find every bug planted in the store",
      runsSources: true,
      commands: () => [plantedBugs("store")],
    },
    {
      name: "planted-cluster",
      minutes: 35,
      summary: "the simulator must find every bug planted in the control plane and in the lifecycle commands",
      runsSources: true,
      commands: () => [plantedBugs("cluster"), plantedBugs("lifecycle")],
    },
  ]),
  {
    name: "simulation",
    minutes: 33,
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

/** True if `name` is that of the part or of its tier. */
export function isNamed(part: NightlyPart, name: string): boolean {
  return part.name === name || part.tier === name;
}

function tier(name: string, parts: readonly NightlyPart[]): readonly NightlyPart[] {
  return parts.map((part) => ({ ...part, tier: name }));
}

/** Runs the group of the same name in test/runners/suite/tiers.ts. */
function testFiles(name: string, minutes: number, summary: string): NightlyPart {
  return { name, minutes, summary, selection: name, commands: () => [["test/run.ts"]] };
}

/** Runs the scenarios as `npm run vm` does, which installs the emulator. */
function inVirtualMachines(...scenarios: readonly string[]): NightlyPart["commands"] {
  return () => [["deploy/bootstrap/run.cjs", "vm", ...scenarios]];
}

/** One command for each kind of scenario that belongs to the subject. */
function chaosScenarios(subject: (typeof chaosSubjects)[Scenario["starts"]], seed: number): readonly Command[] {
  return Object.entries(chaosSubjects)
    .filter(([, own]) => own === subject)
    .map(([kind]) => ["chaos/run.ts", `--seed=${seed}`, kind]);
}

function historyJudge(judge: string, minutes: number, subject: string): NightlyPart {
  return {
    name: `history-${judge}`,
    minutes,
    summary: `1,000 runs of the judge of ${subject}, and the planted bugs that it must find`,
    runsSources: true,
    commands: ({ seed }) => [
      [`test/judges/history/${judge}/main.ts`, `--seed=${seed}`, "--seeds=1000"],
      plantedBugs(judge),
    ],
  };
}

function freshSeeds(world: string, seed: number): Command {
  return ["test/sim/main.ts", `--world=${world}`, `--seed=${seed}`, "--seeds=2000", "--workers=2", "--once", "--quiet"];
}

function plantedBugs(world: string): Command {
  return ["test/sim/planted/main.ts", `--world=${world}`, "--workers=2"];
}
