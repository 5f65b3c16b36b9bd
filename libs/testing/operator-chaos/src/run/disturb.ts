// A run with faults. After each step in which no watch stays held, it waits until the cluster is as in the undisturbed
// runs, and ends at the first step at which it does not get there.
import { must } from "@keelson/base";
import { resourceName } from "@keelson/history";
import { type Compared, type Difference, differencesFrom, replacements } from "../compare/differences.ts";
import { displayPath } from "../compare/fields.ts";
import { idOf, type Snapshot } from "../compare/snapshot.ts";
import { classOf, formatFault, type ReadFault } from "../faults/fault.ts";
import { matchMs, suspicionMs } from "../limits.ts";
import { operatorUser } from "../proxy/proxy.ts";
import type { Step } from "../scenario/scenario.ts";
import type { DisturbOptions, Failure, Outcome, Request } from "./contract.ts";
import type { Run } from "./run.ts";

export type DisturbedRunOptions = DisturbOptions & {
  /** For a step's command, which may pause for reasons of its own. */
  readonly commandPatienceMs: number;
};

export class DisturbedRun {
  readonly #run: Run;
  readonly #options: DisturbedRunOptions;
  readonly #readFaults: readonly ReadFault[];
  /** By step, the revisions before and after the operator's reaction to it. */
  readonly #views: { readonly before: number; readonly after: number }[] = [];
  #lastMatch: Compared | undefined;
  #abandoned: string | undefined;

  constructor(run: Run, options: DisturbedRunOptions) {
    this.#run = run;
    this.#options = options;
    this.#readFaults = options.faults.filter((fault) => "resource" in fault);
  }

  async perform(steps: readonly Step[]): Promise<Outcome> {
    const { injector, pace, operator } = this.#run;
    let failure = await this.#compare(0);
    for (const [index, step] of steps.slice(0, this.#options.expectations.length - 1).entries()) {
      if (failure !== undefined || this.#abandoned !== undefined) break;
      failure = await this.#take(step, index + 1);
    }
    return {
      injected: [...injector.injected],
      failure,
      abandoned: this.#abandoned,
      longestPauseMs: pace.longestPauseMs,
      requests: this.#requests(),
      exits: operator?.exits ?? [],
    };
  }

  async #take(step: Step, number: number): Promise<Failure | undefined> {
    const run = this.#run;
    const { watches } = run.injector;
    const { reactionMs, patienceMs, commandPatienceMs, awaitsRetries, expectations } = this.#options;
    for (const fault of this.#readFaults) if (classOf(fault) !== "stale" && fault.from === number) watches.hold(fault);
    const wasHeld = watches.holds.length > 0;
    // A step that waits for the operator cannot go on while the operator's events are held.
    const hasReacted = run.quietFor(reactionMs);
    const onWait = (): void => this.#end(hasReacted() ? watches.holds : []);
    const progress = await run.take(step, {
      patienceMs: step.action === "run" ? commandPatienceMs : patienceMs,
      awaitsRetries,
      onWait,
    });
    if (progress.state === "failed" && wasHeld) {
      this.#abandoned = `step ${number} (${step.title}) failed while watches were held: ${progress.reason}`;
      return undefined;
    }
    if (progress.state !== "done") {
      const unfinished = { object: `step ${number}`, field: "", expected: "done", actual: progress.reason };
      return { step: number, differences: [unfinished], snapshot: run.snapshot };
    }
    if (watches.holds.length > 0) await run.until(run.quietFor(reactionMs));
    this.#end(watches.holds.filter(({ to }) => to <= number || number === expectations.length - 1));
    let failure = watches.holds.length > 0 ? undefined : await this.#compare(number);
    const reaction = run.changes[number]?.find(
      ({ cause, fields }) => cause.actor === operatorUser && fields?.length !== 0,
    );
    this.#views[number] = {
      before: reaction === undefined ? run.revision : reaction.revision - 1,
      after: run.revision,
    };
    for (const fault of this.#readFaults)
      if (classOf(fault) === "stale" && fault.to === number) failure ??= await this.#restartStale(fault);
    return failure;
  }

  async #restartStale(fault: ReadFault): Promise<Failure | undefined> {
    const run = this.#run;
    await run.operator?.kill();
    const { before, after } = must(this.#views[fault.from], "the step has been taken");
    run.injector.beginStale(fault, fault.kind === "stale" ? before : after);
    run.pace.disturb();
    await run.until(run.quietFor(this.#options.reactionMs));
    this.#end([fault]);
    return run.injector.watches.holds.length > 0 ? undefined : this.#compare(fault.to);
  }

  #end(holds: readonly ReadFault[]): void {
    for (const fault of holds) this.#run.injector.end(fault, this.#run.revision);
  }

  async #compare(step: number): Promise<Failure | undefined> {
    const run = this.#run;
    const { expectations, reactionMs, patienceMs, awaitsRetries, isIgnored, isKnown } = this.#options;
    const expectation = must(expectations[step], "each step has an expectation");
    const [hasLasted, hasReacted] = [run.quietFor(matchMs), run.quietFor(reactionMs)];
    const [isSuspect, isStuck] = [run.quietFor(suspicionMs), run.stuckFor(patienceMs, { awaitsRetries })];
    let compared: Snapshot | undefined;
    let differences: readonly Difference[] = [];
    await run.until(() => {
      const [lasted, reacted, suspect, stuck] = [hasLasted(), hasReacted(), isSuspect(), isStuck()];
      if (!(run.isRecovering ? reacted : lasted)) return false;
      const { snapshot } = run;
      if (snapshot !== compared) {
        const lost = this.#lastMatch === undefined ? [] : replacements(this.#lastMatch, { expectation, snapshot });
        differences = [...lost, ...differencesFrom(expectation, snapshot)].filter((one) => !isIgnored(one));
        compared = snapshot;
      }
      return differences.length === 0 || stuck || (suspect && isKnown?.(differences) === true);
    });
    run.isRecovering = false;
    if (differences.length > 0) return { step, differences, snapshot: run.snapshot };
    this.#lastMatch = { expectation, snapshot: run.snapshot };
    return undefined;
  }

  #requests(): readonly Request[] {
    const byRequest = Map.groupBy(this.#run.changes.flat(), ({ cause }) => cause.request);
    return this.#run.injector.log.map(({ step, info, code, auditId, fault }) => {
      const changes = auditId === undefined ? undefined : byRequest.get(auditId);
      const change = changes?.find(({ ref }) => resourceName(ref) === resourceName(info));
      const id = idOf(info.verb === "create" ? (change?.ref ?? info) : info).replace(/[ /]$/, "");
      return {
        step,
        verb: info.verb,
        object: info.subresource === "" ? id : `${id} (${info.subresource})`,
        code,
        ...(change && { revision: change.revision }),
        fields: change?.fields?.map(displayPath) ?? [],
        ...(fault && { fault: formatFault(fault) }),
      };
    });
  }
}
