// The flags and help of `keelson chaos`. The program in chaos/ parses them, and the CLI prints the help without starting it.
import { flagsHelp, type FlagSpec } from "@keelson/process";

export const chaosFlags = {
  seed: {
    kind: "int",
    default: 1,
    min: 0,
    max: 0xffff_ffff,
    help: "seed of the random choices: client calls, fault targets, durations",
  },
  seconds: { kind: "int", default: 0, min: 0, max: 86_400, help: "length of the fault phase; 0: the scenario's own" },
  faults: { kind: "int", default: 0, min: 0, max: 10_000, help: "number of rounds of the fault, instead of --seconds" },
  rounds: {
    kind: "int",
    default: 1,
    min: 1,
    max: 1_000,
    help: "repeat the selected scenarios this many times, with seeds N, N+1, …",
  },
  "fail-fast": { kind: "bool", default: false, help: "stop at the first failure" },
  "port-base": { kind: "int", default: 30_400, min: 1_024, max: 65_000, help: "use only ports N … N+199" },
  "report-dir": {
    kind: "string",
    default: undefined,
    help: "directory for the HTML and JSON report of every run, and index.html",
  },
  etcd: { kind: "string", default: undefined, help: "run scenarios of the store on this etcd program, for comparison" },
  "extra-args": {
    kind: "list",
    default: [],
    help: "scenarios with an application: flags for every machine, such as kube-proxy.proxy-mode=iptables",
  },
  "pod-encryption": {
    kind: "string",
    default: "none",
    oneOf: ["none", "wireguard"],
    help: "scenarios with an application: as for keelson init",
  },
  "default-deny": {
    kind: "bool",
    default: false,
    help: "scenarios with an application: a NetworkPolicy lets its pods reach only each other and DNS",
  },
  checkout: {
    kind: "string",
    default: undefined,
    help: "scenarios with an application: the machines run this checkout, for comparison",
  },
  minutes: { kind: "int", default: 60, min: 1, max: 10_000, help: "length of the soak" },
  json: { kind: "bool", default: false, help: "print one JSON object per run, and one at the end, instead of text" },
} as const satisfies FlagSpec;

export const chaosHelp = `keelson chaos SCENARIO…|all|list: inject a fault into a temporary cluster, and check what its clients saw.

  keelson chaos list             every scenario with its invariant and recovery objective
  keelson chaos SCENARIO…|all    injects each fault into a cluster of its own and checks the invariants; try leader-kill
  keelson chaos store|cluster    all scenarios of the store alone, or of whole clusters
  keelson chaos feed             breaks the change feed's relays and their NATS, and compares mirrors with the cluster
  keelson chaos failover         as root: loses nodes with real containers, and checks that a fenced pod never runs twice
  keelson chaos objectives       measures every promised recovery time and prints the table
  keelson chaos planted [NAME…]  tests the checkers: no finding without a fault, and every planted violation is found
  keelson chaos drill            kills the leaders of a running cluster; it has its own help
  keelson chaos operator         tests an operator of yours under faults; it has its own help

As root, in the source repository:
  keelson chaos nodes|machines   all scenarios of nodes with real containers, or of clusters on several machines
  keelson chaos application      all scenarios that measure how long an application's clients see failures
  keelson chaos soak             pods come and go on real nodes; counts what the nodes hold at the start and at the end

The exit code is 0 if every run passed, 1 if one failed, and otherwise 2: a run was inconclusive.

${flagsHelp(chaosFlags)}`;
