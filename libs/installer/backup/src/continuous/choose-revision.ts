// Turns the moment that a restore is asked for into a timeline and a revision. It never guesses: where the moment could
// mean more than one state, the error lists the choices.
import { AppError } from "@keelson/base";
import { placeTime } from "./choose-time.ts";
import { headsOf, type KnownTimeline, storeIdOf } from "./lineage.ts";
import { timelineKey } from "./names.ts";
import type { Repository } from "./repository.ts";
import { TimelineReader } from "./timeline-reader.ts";
import { filesOf, lastRevisionOf, lastTimeOf, type Timeline, timelineLabel } from "./timelines.ts";

export type Moment =
  | { readonly kind: "latest" }
  | { readonly kind: "revision"; readonly revision: number }
  | { readonly kind: "time"; readonly timeMs: number }
  | { readonly kind: "tag"; readonly name: string };

export type Choice = { readonly timeline: KnownTimeline; readonly revision: number };

/** The timelines of a location, oldest first, and those among them that `--timeline` leaves: at least one. */
export type Candidates = { readonly all: readonly KnownTimeline[]; readonly selected: readonly KnownTimeline[] };

/**
 * `label` is a timeline's number, or its key. After a slash it may name a shipper, whose files then stand for the timeline
 * from its first one on. Throws AppError `backup.not-found`.
 */
export function selectTimelines(all: readonly Timeline[], label: string | undefined): readonly Timeline[] {
  if (label === undefined) return all;
  const [name = "", shipper] = label.toLowerCase().split("/");
  const selected = all.filter(
    (timeline) =>
      [String(timeline.timeline), timelineKey(timeline)].includes(name) &&
      (shipper === undefined || filesOf(timeline).some(({ writer }) => writer.slice(1) === shipper)),
  );
  if (selected.length > 0) return selected;
  const labels = all.map((timeline) => timelineLabel(timeline, all)).join(", ");
  throw new AppError("backup.not-found", `there is no timeline ${JSON.stringify(label)}; there are: ${labels}`);
}

/** Throws AppError `backup.*`. */
export async function chooseRevision(repository: Repository, candidates: Candidates, moment: Moment): Promise<Choice> {
  // Times and tags, like "latest", are meant of one cluster, so it must be clear which that is.
  switch (moment.kind) {
    case "latest": {
      const timeline = onlyHead(candidates);
      return { timeline, revision: lastRevisionOf(filesOf(timeline)) };
    }
    case "revision":
      return { timeline: holderOf(moment.revision, candidates), revision: moment.revision };
    case "tag":
      return chooseTag(candidates, moment.name);
    case "time":
      return chooseTime(repository, { ...candidates, head: onlyHead(candidates) }, moment.timeMs);
  }
}

function onlyHead({ all, selected }: Candidates): KnownTimeline {
  const heads = selected.length === 1 ? selected : headsOf(selected);
  const [head] = heads;
  if (head !== undefined && heads.length === 1) return head;
  const reason =
    "the location has timelines that were written side by side, or by stores that do not succeed each other";
  throw whichTimeline(reason, head === undefined ? selected : heads, all);
}

/** If none holds it, the nearest, whose reader then says how far it goes. */
function holderOf(revision: number, { all, selected }: Candidates): KnownTimeline {
  const begun = selected.filter(({ bases }) => (bases[0]?.last ?? Infinity) <= revision);
  const holders = begun.filter((timeline) => holds(timeline, revision));
  if (holders.length > 1) throw whichTimeline(`revision ${revision} is in more than one timeline`, holders, all);
  const [holder] = holders;
  if (holder === undefined) return begun.at(-1) ?? (selected[0] as KnownTimeline);
  // A disk that was put back, or an empty one, counts the same revisions again, also before its timeline begins.
  const recounted = selected.find(
    (other) =>
      other.store === holder.store && other.timeline > holder.timeline && revision <= lastRevisionOf(filesOf(other)),
  );
  if (recounted === undefined) return holder;
  const reason = `the store of timeline ${timelineLabel(recounted, all)} may have had another revision ${revision}, which is not in the backup`;
  throw whichTimeline(reason, holders, all);
}

function holds(timeline: Timeline, revision: number): boolean {
  return (timeline.bases[0]?.last ?? Infinity) <= revision && revision <= lastRevisionOf(filesOf(timeline));
}

/** Among the tags as they were last: those of the current timeline first, and then of the newest. */
function chooseTag(candidates: Candidates, name: string): Choice {
  const known = new Set<string>();
  for (const timeline of [onlyHead(candidates), ...candidates.selected.toReversed()]) {
    for (const [tag, revision] of Object.entries(timeline.newest?.tags ?? {})) {
      known.add(tag);
      if (tag !== name) continue;
      // A tag outlasts its timeline, and its revision is then in an earlier one.
      const holder = [timeline, ...candidates.selected.toReversed()].find(
        (other) => other.newest?.tags[name] === revision && holds(other, revision),
      );
      return { timeline: holder ?? holderOf(revision, candidates), revision };
    }
  }
  const others = known.size === 0 ? "it has no tags" : `it has: ${[...known].join(", ")}`;
  throw new AppError("backup.not-found", `the backup has no tag ${JSON.stringify(name)}; ${others}`);
}

async function chooseTime(
  repository: Repository,
  { all, selected, head }: Candidates & { readonly head: KnownTimeline },
  timeMs: number,
): Promise<Choice> {
  const when = new Date(timeMs).toISOString();
  const placements = [];
  for (const timeline of selected) {
    const laterJumps = all.flatMap((other) =>
      other.timeline > timeline.timeline ? (other.record?.clockJumps ?? []) : [],
    );
    const jumps = { own: timeline.record?.clockJumps ?? [], later: laterJumps };
    const reader = new TimelineReader(repository, timeline);
    const clocks = { ...jumps, newest: timeline.newest?.listed, keepMs: timeline.record?.keepMs ?? 0 };
    placements.push({ timeline, ...(await placeTime(reader, timeMs, clocks)) });
  }
  const placed = placements.filter(({ revisions }) => revisions.length > 0);
  const [only] = placed;
  if (only === undefined) throw outside(timeMs, selected, all);
  if (placed.length > 1) {
    const timelines = placed.map(({ timeline }) => timeline);
    throw whichTimeline(`${when} is in more than one timeline`, timelines, all);
  }
  const { timeline, revisions } = only;
  // A store can return to a timeline that it had left. That timeline then seems to have been idle in between.
  const writtenMs = lastWrittenBy(timeMs, timeline);
  const moreRecent = selected.filter((other) => lastWrittenBy(timeMs, other) > writtenMs);
  if (moreRecent.length > 0)
    throw whichTimeline(`${when} may be in more than one timeline`, [timeline, ...moreRecent], all);
  if (timeline !== head && !isPastOf(head, timeline, all))
    throw whichTimeline(
      `${when} is only in a timeline that may be that of a copy or of another cluster`,
      [timeline],
      all,
    );
  const doubt = only.doubt ?? placements.find(({ hasExpiredMeaning }) => hasExpiredMeaning)?.doubt;
  if (doubt === undefined) return { timeline, revision: revisions[0] as number };
  const choices = revisions.map((revision) => `--to ${revision}`).join(" or ");
  throw new AppError("backup.ambiguous", `the state at ${when} is not certain, since ${doubt}; choose ${choices}`);
}

/** The time of a timeline's last file that is not after `timeMs`. */
function lastWrittenBy(timeMs: number, timeline: Timeline): number {
  return lastTimeOf(filesOf(timeline).filter((file) => file.timeMs <= timeMs));
}

/** Whether `head` was restored from the store of `earlier`, which has no other timeline. A legacy timeline is presumed to be. */
function isPastOf(head: KnownTimeline, earlier: KnownTimeline, all: readonly KnownTimeline[]): boolean {
  if (earlier.record === undefined) return true;
  const id = storeIdOf(earlier);
  const isAncestor = head.record?.ancestors.includes(id) === true;
  return isAncestor && all.every((other) => other === earlier || storeIdOf(other) !== id);
}

/** A time after the end is often local time east of UTC, and the latest state would include the accident. */
function outside(timeMs: number, selected: readonly KnownTimeline[], all: readonly Timeline[]): AppError {
  const when = new Date(timeMs).toISOString();
  const before = selected.findLast((timeline) => endTimeOf(timeline) < timeMs);
  const held = `it has ${selected.map((timeline) => `timeline ${timelineLabel(timeline, all)} ${spanOf(timeline)}`).join(", and ")}`;
  if (before === undefined) return new AppError("backup.incomplete", `the backup does not go back to ${when}: ${held}`);
  const end = lastRevisionOf(filesOf(before));
  const ending = `ends at ${new Date(endTimeOf(before)).toISOString()}, before ${when}`;
  const subject = before === selected.at(-1) ? "the backup" : `timeline ${timelineLabel(before, all)}`;
  const advice = `give an earlier time (UTC unless it has a zone), or --to ${end} for the state at that end`;
  return new AppError("backup.incomplete", `${subject} ${ending}; ${advice}${selected.length > 1 ? `; ${held}` : ""}`);
}

function whichTimeline(reason: string, choices: readonly KnownTimeline[], all: readonly KnownTimeline[]): AppError {
  const describe = (timeline: KnownTimeline): string => {
    const [parent] = timeline.record?.ancestors ?? [];
    const from = all.find((other) => parent !== undefined && (other.record?.storeId || other.store) === parent);
    const origin = from === undefined ? "" : `, restored from timeline ${timelineLabel(from, all)}`;
    return `--timeline ${timelineLabel(timeline, all)} (${spanOf(timeline)}${origin})`;
  };
  return new AppError("backup.ambiguous", `${reason}; choose ${choices.map(describe).join(" or ")}`);
}

function spanOf(timeline: KnownTimeline): string {
  const [first] = [...timeline.bases, ...filesOf(timeline)];
  const from = `from revision ${first?.last} at ${new Date(first?.timeMs ?? 0).toISOString()}`;
  return `${from} to ${lastRevisionOf(filesOf(timeline))} at ${new Date(endTimeOf(timeline)).toISOString()}`;
}

function endTimeOf(timeline: KnownTimeline): number {
  const files = filesOf(timeline);
  const end = lastRevisionOf(files);
  return lastTimeOf(files.filter(({ last }) => last === end));
}
