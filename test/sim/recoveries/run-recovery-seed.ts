// One run of the judge of recoveries in the simulator. Start reading here; README.md says what it generates and checks.
import { createPrng } from "@keelson/base";
import { pass, runWorld, type WorldResult } from "../run-world.ts";
import { SimContext } from "../store/context.ts";
import type { SeedHow } from "../worlds.ts";
import { Deployment } from "./deployment.ts";
import { importFromEtcd } from "./import.ts";
import { judgeMachines } from "./machines.ts";
import { Operator } from "./operator.ts";
import { failureFrom, SimSite } from "./sim-site.ts";
import { Violation } from "./verdict.ts";

export type RecoveryOptions = {
  readonly seed: number;
  /** `import`: the store's first recovery is an import. `machines`: the lifecycle model instead of the store. */
  readonly subject: "store" | "import" | "machines";
  readonly disasters: number;
};

/** What a large batch must have produced. */
export const recoveryDimensions: readonly string[] = [
  ...["force-new-cluster", "take-over"].flatMap((flag) => [flag, `${flag} with an earlier history`]),
  ...["restore of 1", "restore of 3"].flatMap((kind) => [kind, `${kind} without a bump`]),
  ...["import", "an import found a difference", "interrupted", "repeated", "lost writes", "a member was not restored"],
  ...["the store runs", "the directory is in use", "no data", "already recovered"].map((why) => `refused: ${why}`),
  ...["followed the advice of store.not-alone", "an old store ran beside the new one", "an old member was superseded"],
  ...["mirrors checked", "past states checked", "feed reset: restore", "watch compacted"],
  ...["takeover", "force-new-cluster", "restore", "interrupted", "followed advice"].map((what) => `machine: ${what}`),
  ...["a worker was away", "a worker was away, in another subnet"],
];

const runLimitMs = 3_600_000;

export function runRecoverySeed(seed: number, { narrowed, tell }: SeedHow): Promise<WorldResult<RecoveryOptions>> {
  const prng = createPrng(seed).fork("options");
  const subject = prng.pick(["store", "store", "store", "store", "import", "machines"] as const);
  const options: RecoveryOptions = { seed, subject, disasters: 2 + prng.below(3), ...narrowed };
  return runWorld({
    seed: `recovery-${seed}`,
    options,
    contextOf: (parts) => new SimContext(options, { ...parts, tell: tell ?? (() => undefined) }),
    live: (context) => live(context).catch((error: unknown) => report(context, error)),
  });
}

async function live(context: SimContext<RecoveryOptions>): Promise<void> {
  const { subject, disasters } = context.options;
  if (subject === "machines") return context.scheduler.note(await judgeMachines(context, disasters));
  const site = new SimSite(context);
  const story = async (): Promise<void> => {
    const deployment = new Deployment(site, context, subject === "import" ? [1] : [1, 2, 3]);
    if (subject === "import") await importFromEtcd(deployment, site);
    const operator = new Operator(deployment);
    for (let i = subject === "import" ? 1 : 0; i < disasters; i++) await operator.liveThroughDisaster();
  };
  let isOver = false;
  site.process.wake("work", 0, () => {
    story().then(
      () => (isOver = true),
      (error: unknown) => report(context, error),
    );
  });
  await pass(context, runLimitMs, () => isOver);
  if (!isOver && context.violations.length === 0) context.violation("the run did not end");
}

function report(context: SimContext<RecoveryOptions>, error: unknown): void {
  if (error instanceof AggregateError) for (const one of error.errors) report(context, one);
  else context.violation(error instanceof Violation ? error.message : failureFrom(error).message);
}
