// One twin run: the same commands on two clusters, of which one also runs an extra command and undoes it.
import { jsonEqual } from "@keelson/api";
import { createPrng } from "@keelson/base";
import { type Accident, accidents, withAccident } from "./accidents.ts";
import { type Command, type Script, scriptOf } from "./script.ts";
import { type Course, withTwin } from "./twin.ts";
import { runWithUndo, type Undone } from "./undoing.ts";
import { differencesOf, excuseFor, excusesOfDoneUndo } from "./verdict.ts";

/** What a run varies apart from its script. */
export type TwinOptions = {
  /** This takes the place of the script's extra command. */
  readonly accident?: Accident | undefined;
  /** Volumes come from a provisioner that acts on every version, and keeps its data outside the API. */
  readonly hasExternalVolumes?: boolean;
  /** Every controller comes to rest after each write of the undo. */
  readonly isSlow?: boolean;
  /** The run is repeated for each write of the undo, which is killed there and then run again. */
  readonly isKilled?: boolean;
};

/** The first check that failed, and what the run has counted. */
export type TwinOutcome = { readonly violation: string | undefined; readonly counts: ReadonlyMap<string, number> };

/** Draws the options of a seed. */
export function optionsOf(seed: number): TwinOptions {
  const prng = createPrng(`twin options ${seed}`);
  return {
    hasExternalVolumes: prng.chance(0.6),
    isSlow: prng.chance(0.5),
    isKilled: prng.chance(0.35),
    accident: prng.chance(0.3) ? prng.pick(accidents) : undefined,
  };
}

/** Runs the seed's script on both clusters, and compares them. */
export async function runTwins(seed: number, options: TwinOptions = {}): Promise<TwinOutcome> {
  const { accident, hasExternalVolumes = false, isSlow = false, isKilled = false } = options;
  const script = accident === undefined ? scriptOf(seed) : withAccident(scriptOf(seed), accident, seed);
  const setup = { seed, script, hasExternalVolumes };
  const counts = new Map<string, number>();
  const count = (name: string): void => void counts.set(name, (counts.get(name) ?? 0) + 1);
  let killedAfter = 0;
  try {
    const undone = await withTwin(setup, (twin) => runWithUndo(twin, { isSlow }, count));
    if (typeof undone === "string") {
      count(`not compared: ${undone}`);
      return { violation: undefined, counts };
    }
    const course = await withTwin(setup, async (twin) =>
      twin.finish(await twin.runAll(script.later, { hasFields: true })),
    );
    // If the extra command changed what a later one did, the twin does not show what the undo should have left.
    const isComparable = jsonEqual(undone.later, course.later);
    if (isComparable) compare(undone, course, count);
    count(isComparable ? `compared: ${script.extra.type}` : "not compared: interference");
    for (killedAfter = 1; isKilled && killedAfter <= undone.writes; killedAfter++) {
      const pace = { isSlow, killedAfter };
      const resumed = await withTwin(setup, (twin) => runWithUndo(twin, pace, () => undefined));
      if (isComparable && typeof resumed !== "string") compare(resumed, course, () => undefined);
      count("killed and run again");
    }
    return { violation: undefined, counts };
  } catch (error) {
    const killed = killedAfter === 0 ? "" : `\n  killed after write ${killedAfter}`;
    return {
      violation: `${error instanceof Error ? error.message : String(error)}${storyOf(script)}${killed}`,
      counts,
    };
  }
}

function storyOf({ earlier, prelude = [], extra, aftermath = [], later, returnsToTime }: Script): string {
  const say = (label: string, commands: readonly Command[]): string[] =>
    commands.map(({ type, text }) => `\n  ${label}: ${type} ${text}`);
  const lines = [say("earlier", earlier), say("extra", [...prelude, extra, ...aftermath]), say("later", later)];
  return lines.flat().join("") + (returnsToTime ? "\n  undone with --to" : "");
}

function compare(undone: Undone, twin: Course, count: (name: string) => void): void {
  const excused = new Map<string, string>();
  for (const difference of differencesOf(undone.state, twin.state)) {
    const text = `${difference.key}: ${difference.aspect}${difference.text}`;
    const excuse = excuseFor(difference, undone);
    if (excuse === undefined) throw new Error(text);
    if (undone.isDone && !undone.wasKilled && !excusesOfDoneUndo.has(excuse))
      throw new Error(`"Done.", although ${text}`);
    excused.set(difference.key, excuse);
  }
  count(excused.size === 0 ? "equal" : "equal but for what the plan said");
  count(undone.isDone ? "said Done" : excused.size === 0 ? "equal, but did not say Done" : "did not say Done");
  for (const excuse of new Set(excused.values())) count(`excused by ${excuse}`);
  const answers = undone.next.find((answer, index) => answer !== twin.next[index]);
  const lacksObject = [...excused].some(
    ([key, excuse]) => key.startsWith("jobs/") || excuse === "incomplete" || excuse === "destroys data",
  );
  if (!jsonEqual(undone.next, twin.next) && !lacksObject) throw new Error(`the next deployment differs: ${answers}`);
  const [difference] = differencesOf(undone.nextState, twin.nextState).filter(({ key }) => !excused.has(key));
  if (difference !== undefined)
    throw new Error(`after the next deployment, ${difference.key}: ${difference.aspect}${difference.text}`);
}
