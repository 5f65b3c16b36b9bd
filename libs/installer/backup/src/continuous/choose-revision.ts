// Turns the moment that a restore is asked for into a timeline and a revision.
import { AppError } from "@keelson/base";
import { decodePart } from "./parts.ts";
import type { Repository } from "./repository.ts";
import { cannotRestore, TimelineReader } from "./timeline-reader.ts";
import { filesOf, lastRevisionOf, lastTimeOf, type Timeline } from "./timelines.ts";

export type Moment =
  | { readonly kind: "latest" }
  | { readonly kind: "revision"; readonly revision: number }
  | { readonly kind: "time"; readonly timeMs: number }
  | { readonly kind: "tag"; readonly name: string };

export type Choice = { readonly reader: TimelineReader; readonly revision: number };

/** What `--timeline` takes: the number, or with the store's ID where two timelines have that number. */
export function timelineLabel({ timeline, store }: Timeline, all: readonly Timeline[]): string {
  return all.filter((other) => other.timeline === timeline).length > 1 ? `${timeline}-${store}` : String(timeline);
}

/** Throws AppError `backup.not-found`. */
export function selectTimelines(all: readonly Timeline[], label: string | undefined): readonly Timeline[] {
  if (label === undefined) return all;
  const selected = all.filter(({ timeline, store }) =>
    [`${timeline}`, `${timeline}-${store}`].includes(label.toLowerCase()),
  );
  if (selected.length > 0) return selected;
  const labels = all.map((timeline) => timelineLabel(timeline, all)).join(", ");
  throw new AppError("backup.not-found", `there is no timeline ${JSON.stringify(label)}; there are: ${labels}`);
}

/** Files that carry the number of a timeline, but another store's ID, and have no base of their own. */
export function isStray(timeline: Timeline, all: readonly Timeline[]): boolean {
  const hasBase = ({ bases }: Timeline): boolean => bases.length > 0;
  return !hasBase(timeline) && all.some((other) => other.timeline === timeline.timeline && hasBase(other));
}

/** `timelines`: at least one, oldest first. Throws AppError `backup.*`. */
export async function chooseRevision(
  repository: Repository,
  timelines: readonly Timeline[],
  moment: Moment,
): Promise<Choice> {
  const newest = timelines.at(-1) as Timeline;
  const choose = (timeline: Timeline): TimelineReader => {
    requireNoRival(timeline, timelines, moment);
    return new TimelineReader(repository, timeline);
  };
  switch (moment.kind) {
    case "latest":
      return { reader: choose(newest), revision: lastRevisionOf(filesOf(newest)) };
    case "revision": {
      const { revision } = moment;
      const holds = (timeline: Timeline): boolean =>
        (timeline.bases[0]?.last ?? Infinity) <= revision && revision <= lastRevisionOf(filesOf(timeline));
      const begun = timelines.findLast(({ bases }) => (bases[0]?.last ?? Infinity) <= revision);
      return { reader: choose(timelines.findLast(holds) ?? begun ?? (timelines[0] as Timeline)), revision };
    }
    case "tag":
      return chooseRevision(repository, timelines, {
        kind: "revision",
        revision: await taggedRevision(repository, timelines, moment.name),
      });
    case "time": {
      const begun = timelines.findLast((timeline) =>
        [...timeline.metas, ...timeline.bases].some(({ timeMs }) => timeMs <= moment.timeMs),
      );
      const reader = choose(begun ?? (timelines[0] as Timeline));
      return { reader, revision: await revisionAt(reader, moment.timeMs) };
    }
  }
}

/** Two stores that wrote at the same time, such as a cluster and a copy of it, leave the choice to the operator. */
function requireNoRival(chosen: Timeline, timelines: readonly Timeline[], moment: Moment): void {
  const untilMs = moment.kind === "time" ? moment.timeMs : Infinity;
  const endMs = (timeline: Timeline): number => lastTimeOf(filesOf(timeline).filter(({ timeMs }) => timeMs <= untilMs));
  const isRival = (other: Timeline): boolean =>
    other.timeline === chosen.timeline || (moment.kind !== "revision" && endMs(other) > endMs(chosen));
  const rival = timelines.find((other) => other !== chosen && isRival(other));
  if (rival === undefined) return;
  const labels = [rival, chosen].map((timeline) => timelineLabel(timeline, timelines)).join(" and ");
  throw new AppError(
    "backup.ambiguous",
    `timelines ${labels} were written side by side; choose one with --timeline (keelson backup list shows them)`,
  );
}

/** Among the tags as they were last, in the newest timeline first. */
async function taggedRevision(repository: Repository, timelines: readonly Timeline[], name: string): Promise<number> {
  const known = new Set<string>();
  for (const listed of timelines.toReversed().flatMap(({ metas }) => metas.slice(-1))) {
    for (const [tag, revision] of Object.entries((await repository.readMeta(listed)).tags)) {
      if (tag === name) return revision;
      known.add(tag);
    }
  }
  const others = known.size === 0 ? "it has no tags" : `it has: ${[...known].join(", ")}`;
  throw new AppError("backup.not-found", `the backup has no tag ${JSON.stringify(name)}; ${others}`);
}

/** The last revision that was made by `timeMs`. */
async function revisionAt(reader: TimelineReader, timeMs: number): Promise<number> {
  const earlier = filesOf(reader.timeline).filter((file) => file.timeMs <= timeMs);
  const when = new Date(timeMs).toISOString();
  if (earlier.length === 0) throw cannotRestore(reader, `the backup does not go back to ${when}`, 0);
  const end = lastRevisionOf(filesOf(reader.timeline));
  let revision = lastRevisionOf(earlier);
  if (revision === end) return revision;
  const segment = await reader.segmentWith(revision + 1);
  if (segment === undefined) {
    const { text } = await reader.describeHole(revision, reader.endOfHole(revision, end));
    throw cannotRestore(reader, `the state at ${when} is unknown, since ${text}`, revision);
  }
  for (const part of segment.parts.filter(({ last }) => last > revision)) {
    for (const next of decodePart(part, segment.listed, reader.repository.locate(segment.listed))) {
      if (next.revision <= revision) continue;
      if (next.timeMs > timeMs) return revision;
      revision = next.revision;
    }
  }
  return revision;
}
