// Divides the nightly tiers for the release check. A command that takes the seed can find something new on the same code, so
// it always runs, in short rounds. Any other command runs when its tier's code has changed.
import type { Budget, NightlyTier } from "./tiers.ts";

type Command = readonly string[];

export type TierPlan = {
  /** The tier's part of the time budget, relative to the others. Only for tiers with a seeded command. */
  readonly weight?: number;
  /** Shortens a round: a seeded command that has the word gets these flags, in place of its own of the same names. */
  readonly round?: Readonly<Record<string, readonly string[]>>;
  /** The folders that the commands without a seed are about. The default is the whole repository. */
  readonly code?: readonly string[];
};

export type ReleaseTier = {
  readonly tier: NightlyTier;
  readonly weight: number;
  /** One round. Its commands that run for a given time share `minutes`. Empty if the tier takes no seed. */
  readonly seeded: (budget: Budget) => readonly Command[];
  readonly fixed: readonly Command[];
  /** Git pathspecs. */
  readonly code: readonly string[];
};

const defaultWeight = 10;
/** Every tier runs on these. */
const shared = ["libs/platform", "test/harness", "test/nightly/tiers.ts"];
const store = ["libs/store", "services/store", "proto"];
const api = ["libs/apiserver", "libs/kubernetes", "services/apiserver"];
const controlPlane = [...api, "services/controller-manager", "services/scheduler"];
const network = ["libs/node", "services/kube-proxy", "services/pod-network", "services/dns", "services/ingress"];
const node = [...network, "services/kubelet"];
const history = ["libs/history", "services/apiserver/src/history", "services/cli"];

export const tierPlans: Readonly<Record<string, TierPlan>> = {
  nodes: { code: [...node, "libs/installer", "test/e2e/nodes", "test/machines", "chaos"] },
  docker: { code: ["libs/node", "services/kubelet", "libs/installer/images", "test/e2e/nodes"] },
  vm: { code: [...node, "libs/installer", "deploy/package", "deploy/bootstrap", "test/vm"] },
  conformance: {
    code: [
      ...controlPlane,
      ...node,
      ...["libs/testing", "test/conformance", "test/image", "test/operators", "test/envtest", "test/go-client"],
    ],
  },
  "gateway-api": { code: [...network, "test/gateway-api"] },
  plan: {
    weight: 15,
    round: { "plan-parity": ["--cases=100", "--edits=100"] },
    code: [...history, ...controlPlane, "test/helm"],
  },
  chaos: { weight: 60 },
  application: {
    weight: 8,
    round: { "application-overload": ["--seconds=300"] },
    code: [...network, "libs/installer", "chaos"],
  },
  "operator-chaos": { code: ["libs/testing", "test/operators"] },
  backup: {
    weight: 4,
    round: { "--seeds=2000": ["--seeds=400"] },
    code: [...store, "libs/installer", "services/cli", "test/backup", "test/archive"],
  },
  parity: { weight: 5, code: [...controlPlane, ...node, "test/parity"] },
  soak: { weight: 14 },
  fuzzing: { weight: 10 },
  history: { weight: 14, round: { "--seeds=1000": ["--seeds=200"] }, code: [...history, "test/history", "test/sim"] },
  recording: { weight: 4, round: { "--seeds=500": ["--seeds=200"] }, code: [...history, "test/history"] },
  ledger: {
    weight: 12,
    round: { "--world=ledger": ["--seeds=500"], faults: ["--rounds=4"], "client-go": ["--faults=20"] },
    code: [...store, ...api, "libs/testing/operator-chaos", "test/sim"],
  },
  planted: { code: [...store, ...controlPlane, "libs/installer", "test/sim"] },
  simulation: { weight: 16 },
};

export function planTier(tier: NightlyTier, { weight = defaultWeight, round = {}, code }: TierPlan = {}): ReleaseTier {
  const all = tier.commands({ seed: 1, minutes: 10 });
  const otherSeed = tier.commands({ seed: 2, minutes: 10 });
  const isSeeded = all.map((command, index) => command.join(" ") !== otherSeed[index]?.join(" "));
  const seededCount = isSeeded.filter(Boolean).length;
  return {
    tier,
    weight: seededCount === 0 ? 0 : weight,
    seeded: ({ seed, minutes }) =>
      tier
        .commands({ seed, minutes: Math.max(1, Math.floor(minutes / Math.max(1, seededCount))) })
        .filter((_, index) => isSeeded[index] === true)
        .map((command) => shortened(command, round)),
    fixed: all.filter((_, index) => isSeeded[index] === false),
    code: [...(code === undefined ? ["."] : [...shared, ...code]), ":(exclude)*README.md"],
  };
}

function shortened(command: Command, round: NonNullable<TierPlan["round"]>): Command {
  const flags = Object.entries(round).flatMap(([word, own]) => (command.includes(word) ? own : []));
  const replaced = new Set(flags.map((flag) => flag.split("=")[0]));
  return [...command.filter((word) => !replaced.has(word.split("=")[0])), ...flags];
}
