// Decodes the data of an earlier release with the current code, as lines of text: a store member's identity, tables and
// log, and the event log's messages. The expected lines are stored beside the data, so any difference is an
// incompatibility.
import { execFileSync } from "node:child_process";
import { cpSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { gunzipSync } from "node:zlib";
import { crc32c, emptyBytes, strictText, toHex } from "@keelson/base";
import { openLmdbStorage } from "@keelson/adapters";
import { createStoreState, type StoreState } from "@keelson/etcd";
import { parseStreamDescription } from "@keelson/eventlog";
import { loadSettings } from "@keelson/machine";
import type { StoredEvent } from "@keelson/mvcc";
import { decodeLogMark, loggedEntries } from "@keelson/replication";
import { loadIdentity } from "../../libs/installer/local/src/cluster-file.ts";
import { restoreMember } from "../../services/cli/src/commands/snapshot.ts";
import { LogRecovery, parseSegmentName, type RecoveredLog } from "@keelson/wal";
import { decodeBeacon, decodeEnvelope, etcdserverpb, mvccpb } from "@keelson/wire";

/** `folder` is that of a format or a release. Each file that it has is decoded. */
export async function meaningOf(folder: string): Promise<readonly string[]> {
  const directory = mkdtempSync(join(tmpdir(), "keelson-meaning-"));
  try {
    const isRelease = !existsSync(join(folder, "store.tar.gz"));
    execFileSync("tar", ["-xzf", join(folder, isRelease ? "control-plane.tar.gz" : "store.tar.gz"), "-C", directory]);
    const member = await (isRelease
      ? memberMeaning(join(directory, "var/lib/keelson/data/store"), clusterMeaning)
      : memberMeaning(join(directory, "m1")));
    const readers: Readonly<Record<string, (path: string) => readonly string[] | Promise<readonly string[]>>> = {
      "event-log.json": eventLogMeaning,
      "backup.snapshot.gz": (path) => backupMeaning(path, directory),
      "backup.db.gz": (path) => backupMeaning(path, directory),
      "cluster.json": (path) => [`cluster ${show(loadIdentity(path))}`],
      "machine-control-plane.json": (path) => [`machine ${show(loadSettings(path))}`],
      "machine-worker.json": (path) => [`machine ${show(loadSettings(path))}`],
    };
    const lines = [...member];
    for (const [name, read] of Object.entries(readers))
      if (existsSync(join(folder, name))) lines.push(...(await read(join(folder, name))));
    return lines;
  } finally {
    rmSync(directory, { recursive: true });
  }
}

/** What a member has that was restored from the backup, at the revisions of the backup. */
async function backupMeaning(archive: string, directory: string): Promise<readonly string[]> {
  const file = join(directory, basename(archive, ".gz"));
  writeFileSync(file, gunzipSync(readFileSync(archive)));
  const peerUrls = ["http://127.0.0.1:2380"];
  const member = {
    name: "m1",
    token: "compat",
    advertisePeerUrls: peerUrls,
    initialCluster: [{ name: "m1", peerUrls }],
  };
  const dataDir = `${file}.m1`;
  await restoreMember(file, { ...member, dataDir, bumpRevision: 0, markCompacted: false });
  return memberMeaning(dataDir);
}

/** The member's state with its whole log applied. Works on a copy of the tables. */
export async function memberMeaning(directory: string, describe = stateMeaning): Promise<readonly string[]> {
  const identity = JSON.parse(readFileSync(join(directory, "identity.json"), "utf8")) as Identity;
  const log = readLog(join(directory, "wal"), identity);
  if (typeof log === "string") return [`log: ${log}`];
  const copy = mkdtempSync(join(tmpdir(), "keelson-tables-"));
  cpSync(join(directory, "data"), copy, { recursive: true });
  const storage = openLmdbStorage({ directory: copy });
  try {
    const state = createStoreState({ storage });
    state.applyBatch(loggedEntries(log));
    const { members } = decodeLogMark(log.start.data);
    return [
      `identity ${show(identity)}`,
      `log from ${log.start.index} to ${log.start.index + log.entries.length}, term ${log.hardState.term}`,
      ...members.map((member) => `member ${show(member)}`),
      ...describe(state),
    ];
  } finally {
    await storage.close();
    rmSync(copy, { recursive: true });
  }
}

type Identity = { readonly clusterId: string; readonly memberId: string };

/** The log, or what is wrong with it. */
function readLog(directory: string, { clusterId, memberId }: Identity): RecoveredLog | string {
  const recovery = new LogRecovery({ clusterId: BigInt(`0x${clusterId}`), memberId: BigInt(`0x${memberId}`) });
  for (const name of readdirSync(directory).sort()) {
    const sequence = parseSegmentName(name);
    if (sequence === undefined) continue;
    const report = recovery.feed(sequence, new Uint8Array(readFileSync(join(directory, name))));
    if (report !== undefined) return show(report);
  }
  const result = recovery.finish();
  return result.kind === "damaged" ? show(result.report) : result.log;
}

function stateMeaning(state: StoreState): readonly string[] {
  const { revision, compactedRevision, stateHash, clusterTimeMs, auth, leases, alarms } = state;
  const { enabled } = auth;
  const records = state.scanRevisions(Math.max(compactedRevision, 2), revision);
  return [
    `state ${show({ revision, compactedRevision, stateHash, clusterTimeMs, enabled, alarms })}`,
    ...leases.list().map((lease) => `lease ${show({ ...lease, keys: leases.keys(lease.id) })}`),
    ...auth.users().map((name) => `user ${show({ ...auth.user(name), password: undefined })}`),
    ...auth.roles().map((name) => `role ${name} ${show(auth.role(name))}`),
    ...[...state.heads].map(([resource, head]) => `head ${resource} ${head}`),
    ...records.map((record) => {
      const events = record.events.map(({ type, kv, prevKvBytes }) => ({
        type,
        kv,
        previous: prevKvBytes === undefined ? undefined : mvccpb.KeyValue.decode(prevKvBytes),
      }));
      const checksum = checksumOf(record.events);
      return `revision ${show({ ...record, events, checksum, keys: keysAt(state, record.revision) })}`;
    }),
  ];
}

/** Covers what `show` cuts off long values. */
function checksumOf(events: readonly StoredEvent[]): number {
  return events.reduce((sum, { kvBytes, prevKvBytes = emptyBytes }) => crc32c(prevKvBytes, crc32c(kvBytes, sum)), 0);
}

/** A whole cluster has too many revisions to list. Its state hash covers them, and the shop's are listed. */
function clusterMeaning(state: StoreState): readonly string[] {
  const { revision, compactedRevision, stateHash } = state;
  const ofShop = state
    .scanRevisions(Math.max(compactedRevision, 2), revision)
    .filter(({ events }) => events.some(({ kv }) => strictText(kv.key)?.includes("/shop")))
    .map((record) => `revision ${show({ ...record, events: record.events.map(({ type, kv }) => ({ type, kv })) })}`);
  return [
    `state ${show({ revision, compactedRevision, stateHash })}`,
    ...[...state.heads].map(([resource, head]) => `head ${resource} ${head}`),
    ...ofShop,
  ];
}

/** What a look at the past finds: every key, with the revision that wrote it. */
function keysAt(state: StoreState, revision: number): unknown {
  const { RangeRequest } = etcdserverpb;
  const answer = state.range(
    RangeRequest.decode(RangeRequest.encode({ key: new Uint8Array(1), rangeEnd: new Uint8Array(1), revision })),
  );
  if (!answer.ok) return answer.error;
  return answer.value.kvs.map((kv) => mvccpb.KeyValue.decode(kv)).map(({ key, modRevision }) => [key, modRevision]);
}

type EventLogFile = {
  readonly description: string;
  readonly messages: readonly Message[];
  readonly beacon: Message;
};
type Message = { readonly subject: string; readonly data: string };

function eventLogMeaning(path: string): readonly string[] {
  const { description, messages, beacon } = JSON.parse(readFileSync(path, "utf8")) as EventLogFile;
  const bytes = ({ data }: Message): Uint8Array => new Uint8Array(Buffer.from(data, "base64"));
  return [
    `stream ${show(parseStreamDescription(description))}`,
    ...messages.map((message) => `message ${message.subject} ${show(decodeEnvelope(bytes(message)))}`),
    `beacon ${beacon.subject} ${show(decodeBeacon(bytes(beacon)))}`,
  ];
}

/** Lines of `then` that today's code does not say any more. What an object has besides is no loss. */
export function changed(then: readonly string[], now: readonly string[]): readonly string[] {
  return then.filter((line, i) => !contains(parse(now[i] ?? ""), parse(line)));
}

function parse(line: string): unknown {
  const [, label = line, json] = /^(.*?) ([[{].*)$/.exec(line) ?? [];
  return json === undefined ? label : [label, JSON.parse(json)];
}

function contains(now: unknown, then: unknown): boolean {
  if (typeof then !== "object" || then === null) return now === then;
  if (typeof now !== "object" || now === null) return false;
  if (Array.isArray(then) && (now as readonly unknown[]).length !== then.length) return false;
  return Object.entries(then).every(([name, value]) => contains((now as Record<string, unknown>)[name], value));
}

/** Long values as their beginning and length; bytes as text where they are some. */
function show(value: unknown): string {
  const plain = (part: unknown): unknown => {
    if (typeof part === "bigint") return part.toString(16);
    if (part instanceof Map) return [...part].map(([name, one]) => [name, plain(one)]);
    if (part instanceof Uint8Array) {
      const text = strictText(part) ?? toHex(part);
      return text.length > 80 ? `${text.slice(0, 60)}… ${text.length}` : text;
    }
    if (Array.isArray(part)) return part.map(plain);
    if (typeof part !== "object" || part === null) return part;
    return Object.fromEntries(Object.entries(part).map(([name, one]) => [name, plain(one)]));
  };
  return JSON.stringify(plain(value));
}
