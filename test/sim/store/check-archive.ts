// Checks what the archives answered and what they hold against what was really committed. An answer may lack only
// heartbeats, and may hide only values that were erased or have expired. In the end all members have the same history,
// and it is complete unless a fault destroyed its only copy or the size limit dropped it.
import { equalBytes, text } from "@keelson/base";
import { erasuresPrefix, mvccpb } from "@keelson/wire";
import { type ArchiveClient, erasedKey, heartbeatKey, type Reading, secretPrefix } from "./archive-client.ts";
import { itemOf, type Replay } from "./check-history.ts";
import type { SimContext } from "./context.ts";
import type { Ledger } from "./ledger.ts";
import type { Member } from "./members.ts";

export type ArchiveRun = {
  readonly context: SimContext;
  readonly client: ArchiveClient;
  readonly ledger: Ledger;
  readonly core: readonly Member[];
};

/** What the archives have yet to do after the faults; undefined when nothing. */
export function unsettledArchives(run: ArchiveRun): string | undefined {
  const { client, core } = run;
  const voter = core.find(({ isReplica }) => !isReplica)?.name ?? "";
  for (const { name, node, isReplica } of core) {
    const archive = node?.archive;
    const from = client.audited.get(name);
    if (archive === undefined || from !== archive.readableFrom) return `the history of ${name} has not been read`;
    if (archive.catchUp.isActive) return `${name} is still fetching history`;
    const [failure] = archive.failures.warnings;
    if (failure !== undefined) return `${name}: ${failure}`;
    const other = client.audited.get(voter);
    // No member fetches from a replica, so that may keep history whose other copies a fault has destroyed.
    const hasMore = isReplica && other !== undefined && from < other;
    if (run.context.options.archive === "whole" && from !== other && !hasMore)
      return `the history of ${name} begins at ${from}, that of ${voter} at ${other}`;
  }
  for (const member of core) {
    const left = valueLeftOver(run, member);
    if (left !== undefined) return `${member.name} still has ${left} in its files`;
  }
  return undefined;
}

/** An erased or expired value that one of the member's segments still has. */
function valueLeftOver(
  { context, client, ledger }: ArchiveRun,
  { disk, node, files: log }: Member,
): string | undefined {
  const files = disk.paths().flatMap((path) => (path.includes("/archive/") ? [text(disk.peek(path))] : []));
  const logged = log?.list().map((name) => text(log.open(name)?.read(0, Infinity) ?? none)) ?? [];
  // A clock that was set back delays the expiry, and a hold may have been made without an answer.
  const hasHold = [...ledger.entries.values()].find(({ record }) =>
    text(record.events[0]?.key ?? none).includes("Holds"),
  );
  const expiredMax = context.options.faults.includes("clock-jump") ? 0 : (node?.archive?.archivedRevision ?? 0);
  const expired = Math.min(expiredMax, hasHold === undefined ? Infinity : (client.held ?? 0));
  for (const { record } of ledger.entries.values()) {
    for (const { key, prevKvBytes } of record.events) {
      const name = text(key);
      const isDue = name === erasedKey ? client.isErased : name.startsWith(secretPrefix) && record.revision <= expired;
      const value = isDue && prevKvBytes !== undefined ? text(mvccpb.KeyValue.decode(prevKvBytes).value) : undefined;
      const searched = name === erasedKey ? [...files, ...logged] : files;
      if (value !== undefined && searched.some((file) => file.includes(value)))
        return `the old value ${value} of ${name}`;
    }
  }
  return undefined;
}

const none = new Uint8Array(0);

export function checkArchives(run: ArchiveRun, replay: Replay): string[] {
  const judge = new Judge(run, replay);
  const problems = run.client.readings.flatMap((reading) => {
    const problem = judge.problemOf(reading);
    return problem === undefined ? [] : [`${reading.kind} of the history at ${reading.member}: ${problem}`];
  });
  return [...problems, ...checkReach(run)];
}

function checkReach({ context, client, core }: ArchiveRun): string[] {
  const { options, counts } = context;
  const isOutOfSpace = options.faults.includes("disk-full") || options.quotaBytes > 0;
  const hasLostDisk = counts.has("member removed") || counts.has("repaired member") || options.leaveMinorityDown;
  const isDamaged = client.hasDamaged || counts.keys().some((name) => name.startsWith("damage "));
  // A simulated failure of one sync drops the unsynced pages of every file.
  if (isDamaged || options.faults.includes("fsync-error") || hasLostDisk || isOutOfSpace) return [];
  const fromMax = options.archive === "whole" ? 1 : (client.held ?? Infinity);
  return core.flatMap(({ name, node }) => {
    const from = client.audited.get(name) ?? 0;
    if (from > fromMax) return [`${name} has lost the history up to revision ${from}`];
    return node?.archive?.parts.archive.faults.map(({ message }) => `${name}: ${message}`) ?? [];
  });
}

/** The version of a key at a revision, and what was known when it was asked for. */
type Wanted = {
  readonly key: string;
  readonly revision: number;
  readonly wasErased: boolean;
  readonly isHeld?: boolean;
};

class Judge {
  readonly #run: ArchiveRun;
  readonly #replay: Replay;

  constructor(run: ArchiveRun, replay: Replay) {
    this.#run = run;
    this.#replay = replay;
  }

  problemOf(reading: Reading): string | undefined {
    this.#run.context.count(`archive ${reading.kind}`);
    if (reading.kind === "scan") return this.#scan(reading);
    return reading.kind === "range" ? this.#range(reading) : this.#revisions(reading);
  }

  #scan({ after, answer }: Extract<Reading, { kind: "scan" }>): string | undefined {
    let expected = Math.max(after, answer.archivedFrom, 1) + 1;
    const last = answer.revisions.at(-1)?.revision ?? answer.currentRevision;
    const scanned = new Map(answer.revisions.map((one) => [one.revision, one]));
    for (; expected <= last; expected++) {
      const record = this.#run.ledger.entries.get(expected)?.record;
      const keys = record?.events.map(({ key, kv }) => `${text(key)}@${kv.version}`).join();
      const found = scanned.get(expected);
      if (found === undefined) {
        if (expected > answer.thinnedRevision || keys?.startsWith(`${heartbeatKey}@`) !== true)
          return `revision ${expected} is left out`;
        this.#run.context.count("archive thinned");
      } else if (found.keys.map(({ key, version }) => `${text(key)}@${version}`).join() !== keys)
        return `revision ${expected} has other keys than ${keys}`;
      else if (!equalBytes(found.cause, record?.cause ?? none)) return `revision ${expected} has another cause`;
    }
    return undefined;
  }

  #revisions({ answer, wasErased }: Extract<Reading, { kind: "revisions" }>): string | undefined {
    for (const { revision, events } of answer.revisions) {
      const made = this.#run.ledger.entries.get(revision)?.record.events ?? [];
      if (made.length !== events.length) return `revision ${revision} has ${events.length} of ${made.length} changes`;
      for (const [sub, { key }] of made.entries()) {
        const { kv, prevKv } = events[sub] ?? {};
        const problem =
          this.#compare(kv?.version === 0 ? undefined : kv, { key: text(key), revision, wasErased }) ??
          this.#compare(prevKv, { key: text(key), revision: revision - 1, wasErased });
        if (problem !== undefined) return problem;
      }
    }
    return undefined;
  }

  #range({ request, answer, wasErased }: Extract<Reading, { kind: "range" }>): string | undefined {
    const { revision } = request;
    const isHeld = revision === this.#run.client.held;
    const found = new Map(answer.kvs.map((kv) => [text(kv.key), kv]));
    const all = [...this.#replay.at(revision).keys()].filter((key) => key.startsWith("/"));
    const keys = new Set([...(request.rangeEnd.length === 0 ? [text(request.key)] : all), ...found.keys()]);
    for (const key of keys) {
      const kv = found.get(key);
      const isThinned = answer.thinnedKeys.some((one) => text(one) === key);
      if (isThinned && (key !== heartbeatKey || isHeld)) return `${key} is not exact at revision ${revision}`;
      const problem = this.#compare(kv, {
        key,
        revision: isThinned ? (kv?.modRevision ?? 0) : revision,
        wasErased,
        isHeld,
      });
      if (problem !== undefined) return problem;
    }
    return undefined;
  }

  #compare(kv: mvccpb.KeyValue | undefined, { key, revision, wasErased, isHeld }: Wanted): string | undefined {
    const expected = this.#replay.at(revision).get(key);
    const found = kv && itemOf(kv);
    const shown = (item: typeof found): string => (item === undefined ? "absent" : Object.values(item).join(" "));
    const end = this.#replay.at(this.#replay.head);
    const allowed = [expected];
    if (expected !== undefined && end.get(key)?.modRevision !== expected.modRevision) {
      if (key.startsWith(secretPrefix) && isHeld !== true) allowed.push({ ...expected, value: "" });
      if (key === erasedKey && end.has(erasuresPrefix + key))
        allowed.splice(0, wasErased ? 1 : 0, { ...expected, value: "{}".padEnd(expected.value.length) });
    }
    if (found?.value === "" && key.startsWith(secretPrefix)) this.#run.context.count("archive expired secret");
    if (allowed.some((one) => shown(one) === shown(found))) return undefined;
    return `${key} at revision ${revision} is ${shown(found).slice(0, 80)}, not ${shown(allowed[0]).slice(0, 80)}`;
  }
}
