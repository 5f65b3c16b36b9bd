// Finds the cause of a problem that a pure decision reproduces, by making that decision again without recent changes.
//
// 1. Commands are taken back, newest first, until the problem is gone. The last one tipped the cluster over.
// 2. If taking back one later command alone removes the problem, then the first has been repaired since, and the later
//    one takes its place.
// 3. If it takes an earlier change since the last healthy moment too, neither is the cause: both are suspects.
import { chainOf, type Change, type Reader } from "@keelson/history";
import { isCreation, isDeletion } from "./edits.ts";
import { momentOf } from "./last-healthy.ts";
import { suspectsMax, undoneCommandsMax } from "./limits.ts";
import type { PodLife } from "./pod-life.ts";
import { changeOrReplacementOf } from "./replacement.ts";
import { type Dependency, type Lead, type Step, stepsOf, weakWeightMax } from "./steps.ts";
import { causedBy, type EvidenceKind, noVerdict, type Suspect, type Verdict } from "./verdict.ts";
import { WhatIf } from "./what-if.ts";

export type DiagnosisContext = { readonly reader: Reader; readonly present: WhatIf };

/** Whether the problem is absent in that state of the cluster. */
export type Test = (state: WhatIf) => Promise<boolean>;

export type Question = {
  readonly dependencies: readonly Dependency[];
  /** The last pod that did not have this problem. */
  readonly healthy: PodLife | undefined;
  /** Undefined if the decision cannot be made again. */
  readonly passes: Test | undefined;
  /** Whether a change at this time can be a suspect, if there is no test. By default every one since `healthy` can. */
  readonly isTimely?: (atMs: number) => boolean;
  readonly kind: EvidenceKind;
  /** Completes "without this change, …". */
  readonly outcome: string;
};

/** The steps of one run of a command, newest first. */
export type Command = readonly [Step, ...Step[]];

export async function findCause(context: DiagnosisContext, question: Question): Promise<Verdict> {
  const { reader } = context;
  const { healthy, passes, kind, outcome, isTimely = () => true } = question;
  const isRecent = (command: Command): boolean =>
    command.some((step) => isSince(step, healthy) && isTimely(step.change.row.timeMs));
  const commands = commandsOf(await stepsOf(reader, question.dependencies));
  const suspect = async (ranked: readonly (readonly [Step, Pick<Lead, "reason" | "text">])[]): Promise<Verdict> => ({
    ...noVerdict,
    suspects: await suspectsOf(reader, ranked),
    lastHealthy: momentOf(healthy),
  });
  const byWeight = (some: readonly Command[]): (readonly [Step, Lead])[] =>
    some
      .map(weightiestOf)
      .filter(({ lead }) => lead.weight > 1)
      .sort((a, b) => b.lead.weight - a.lead.weight)
      .map((step) => [step, step.lead]);
  if (passes === undefined || !(await reproduces(context, passes))) return suspect(byWeight(commands.filter(isRecent)));
  const tipping = await tippingOf(context, commands, passes);
  const rivals = commands.filter((one) => one !== tipping && isRecent(one) && one.some(({ lead }) => lead.isOpaque));
  if (tipping === undefined || (await workedAfter(reader, tipping, { passes, isRecent: isRecent(tipping), healthy })))
    return suspect(byWeight(rivals));
  const step = weightiestOf(tipping);
  // Scaling is routine. It is not to blame for a limit that someone set, however long ago.
  const isScale = step.lead.reason === "scale";
  const others = await contributorsOf(context, { commands, tipping, passes }, (one) => isScale || isRecent(one));
  const isAlone = others.length === 0 && rivals.length === 0;
  // The limit that a scale-up or a new neighbor ran into may have been set before the history began.
  const isLastStraw = (isScale || step.lead.reason === "neighbor") && reader.index.compacted > 0;
  if (isAlone && isRecent(tipping) && step.lead.isAccident !== true && !isLastStraw) {
    const cause = causedBy(await requestOf(reader, step), { kind, text: `without this change, ${outcome}` });
    return { ...cause, lastHealthy: momentOf(healthy) };
  }
  // Of the changes that were needed, routine ones come last: scaling, and the installation of the limit itself.
  const isRoutine = (one: Command): boolean => weightiestOf(one).lead.reason === "scale";
  const unusual = others.filter((one) => !isRoutine(one) && (isRecent(one) || !isInstallation(one)));
  const needed = isScale ? [...unusual, ...others.filter(isRecent), tipping, ...others] : [tipping, ...others];
  const text = `without this change, ${outcome}`;
  const ranked = [...new Set(needed)].map(weightiestOf).map((one) => {
    const lead = others.length > 0 || isLastStraw ? { reason: "contributes" as const, text } : one.lead;
    return [one, lead] as const;
  });
  const [stronger, weaker] = [true, false].map((isStronger) =>
    byWeight(rivals).filter(([, { weight }]) => weight > step.lead.weight === isStronger),
  );
  return suspect([...(stronger ?? []), ...ranked, ...(weaker ?? [])]);
}

/**
 * Whether the command only created the object that has the problem, and that object has worked since. Taking a creation
 * back removes every problem, so then the change that did the harm is not among those that were tried.
 */
async function workedAfter(
  reader: Reader,
  command: Command,
  { passes, isRecent, healthy }: { passes: Test; isRecent: boolean; healthy: PodLife | undefined },
): Promise<boolean> {
  const { lead, change } = weightiestOf(command);
  if (lead.isOrigin !== true) return false;
  if (healthy !== undefined) return !isRecent;
  const then = new WhatIf(reader.at(change.row.revision));
  return (await passes(then)) && !then.isPartial;
}

function isInstallation(command: Command): boolean {
  const { lead, edits } = weightiestOf(command);
  return lead.reason === "policy" && edits.some(isCreation);
}

/** Whether the test shows the problem in the present, with everything that it needs at hand. */
export async function reproduces({ present }: DiagnosisContext, passes: Test): Promise<boolean> {
  const state = present.without([]);
  return !(await passes(state)) && !state.isPartial;
}

/** The command since which the test fails; undefined if it also fails without all of them. */
export async function tippingOf(
  { present }: DiagnosisContext,
  commands: readonly Command[],
  passes: Test,
): Promise<Command | undefined> {
  for (const [index, command] of commands.slice(0, undoneCommandsMax).entries()) {
    if (!(await passesWithout(present, commands.slice(0, index + 1), passes))) continue;
    for (const later of commands.slice(0, index)) if (await passesWithout(present, [later], passes)) return later;
    return command;
  }
  return undefined;
}

/** The earlier commands without which `tipping` would have done no harm. */
async function contributorsOf(
  { present }: DiagnosisContext,
  { commands, tipping, passes }: { commands: readonly Command[]; tipping: Command; passes: Test },
  counts: (command: Command) => boolean,
): Promise<readonly Command[]> {
  const position = commands.indexOf(tipping);
  const keys = new Set(tipping.map(({ change }) => change.row.key));
  // Whatever was edited, and whatever has a problem, had to be created first.
  const isPrerequisite = ({ change, edits, lead }: Step): boolean =>
    edits.some(isCreation) && (lead.isOrigin === true || keys.has(change.row.key));
  const contributors: Command[] = [];
  for (const earlier of commands
    .slice(position + 1)
    .filter(counts)
    .slice(0, undoneCommandsMax)) {
    if (earlier.some(isPrerequisite)) continue;
    if (await passesWithout(present, [...commands.slice(0, position), earlier], passes)) contributors.push(earlier);
  }
  return contributors;
}

async function passesWithout(present: WhatIf, commands: readonly Command[], passes: Test): Promise<boolean> {
  return passes(present.without(commands.flat()));
}

export function isSince({ change, lead }: Step, healthy: PodLife | undefined): boolean {
  return lead.isUntried === true || change.row.revision > (healthy?.createdRevision ?? 0);
}

/** Newest first. */
export function commandsOf(steps: readonly Step[]): readonly Command[] {
  const groups = Map.groupBy(steps, ({ change: { row } }) => (row.command === 0 ? -row.id : row.command));
  return [...groups.values()].flatMap(([first, ...rest]): Command[] => (first === undefined ? [] : [[first, ...rest]]));
}

/** The step that stands for a command. */
function weightiestOf(command: Command): Step {
  return command.reduce((best, step) => (step.lead.weight > best.lead.weight ? step : best));
}

async function suspectsOf(
  reader: Reader,
  ranked: readonly (readonly [Step, Pick<Lead, "reason" | "text">])[],
): Promise<readonly Suspect[]> {
  const unique = ranked.filter(
    ([step], index) => step.lead.isAccident !== true && ranked.findIndex(([other]) => other === step) === index,
  );
  return Promise.all(
    unique.slice(0, suspectsMax).map(async ([step, { reason, text }]) => ({
      change: await requestOf(reader, step),
      reason,
      text,
      isWeak: reason !== "contributes" && step.lead.weight <= weakWeightMax,
    })),
  );
}

/** The step's change. For an object that was collected with its owner or namespace, the deletion of that. */
export async function requestOf(reader: Reader, { change, edits }: Step): Promise<Change> {
  const [first] = change.row.isByComponent && edits.some(isDeletion) ? await chainOf(reader, change.row) : [];
  const isRequest = first?.type === "delete" || first?.fields.includes("metadata.deletionTimestamp") === true;
  return first !== undefined && isRequest ? first : changeOrReplacementOf(reader, change);
}
