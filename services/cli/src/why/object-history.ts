// An object's history: its own changes, preceded by the chain of changes that led to its creation. Each store revision
// records its writer and the revision that the writer acted on.
import { AppError, text, utf8 } from "@keelson/base";
import { builtinKinds, decodeStored, type JsonObject, parseStorageKey } from "@keelson/api";
import type { Clock } from "@keelson/ports";
import type { ConnectedEtcdClient, WriteCause } from "@keelson/feeds";
import { createScope } from "@keelson/process";
import { mvccpb, storepb } from "@keelson/wire";
import { storedRevisions } from "../stored-revisions.ts";
import { describeChange } from "./describe-change.ts";

export type Step = {
  readonly revision: number;
  /** The request time in Unix milliseconds; undefined when none was recorded. */
  readonly atMs: number | undefined;
  readonly who: string;
  /** `pods/web-1`. */
  readonly object: string;
  readonly did: string;
  /** Nothing but counts and conditions. */
  readonly isReport: boolean;
  /** The writer's stated reason; empty when it gave none. */
  readonly because: string;
};

/** Limits on the object's own changes, and on the length of the causal chain. */
const changesMax = 40;
const chainMax = 12;

/** Oldest first. Undefined when the key has no retained history. */
export async function historyOf(
  client: ConnectedEtcdClient,
  clock: Clock,
  key: string,
): Promise<readonly Step[] | undefined> {
  const touched = await revisionsOf(client, clock, key);
  if (touched.length === 0) return undefined;
  const own = (await storedRevisions(client, touched.slice(-changesMax))).map((record) =>
    describeRevision(record, key),
  );
  const [first] = own;
  const chain: Described[] = [];
  for (let parent = first?.cause.parent ?? 0; parent > 0 && chain.length < chainMax;) {
    const [record] = await storedRevisions(client, [parent]);
    if (record === undefined) break;
    const link = describeRevision(record, undefined);
    chain.unshift(link);
    parent = link.cause.parent ?? 0;
  }
  return [...chain, ...own].map(({ step }) => step);
}

type Described = { readonly step: Step; readonly cause: WriteCause };

/** Describes the change to `key` in this revision, or else to the revision's main object. */
function describeRevision(record: storepb.StoredRevision, key: string | undefined): Described {
  const cause = (record.cause.length === 0 ? {} : JSON.parse(text(record.cause))) as WriteCause;
  const event = record.events.find(({ kv }) => key !== undefined && text(keyOf(kv)) === key) ?? record.events[0];
  const after = event?.type === mvccpb.EventType.DELETE ? undefined : objectIn(event?.kv);
  const { actor = "somebody", agent = "" } = cause;
  const change = describeChange(objectIn(event?.prevKv), after);
  const tool = actor.startsWith("system:") ? "" : agent.split("/")[0];
  return {
    cause,
    step: {
      revision: record.revision,
      atMs: cause.at,
      who: tool === "" ? actor : `${actor} (${tool})`,
      object: nameOf(text(keyOf(event?.kv))),
      did: change.text,
      isReport: change.isReport,
      because: cause.why ?? "",
    },
  };
}

function keyOf(kv: mvccpb.KeyValue | undefined): Uint8Array {
  return kv?.key ?? new Uint8Array(0);
}

function objectIn(kv: mvccpb.KeyValue | undefined): JsonObject | undefined {
  if (kv === undefined) return undefined;
  const value = text(kv.value);
  // Only the API server can decrypt it, but the change can still be reported.
  if (value.startsWith("k8s:enc:")) return { "its encrypted value": value };
  const stored = decodeStored(kv.value);
  return stored.ok ? stored.object : {}; // an unknown encoding: the change can still be reported
}

/** As kubectl names it; keys that hold no object stay as they are. */
function nameOf(key: string): string {
  for (const kind of builtinKinds.all) {
    const parts = kind.keyPrefix === "" ? undefined : parseStorageKey(kind, key);
    if (parts !== undefined) return `${kind.singular}/${parts.name}`;
  }
  return key;
}

/** Only of the latest object with this key, not of earlier objects with the same name. */
async function revisionsOf(client: ConnectedEtcdClient, clock: Clock, key: string): Promise<readonly number[]> {
  const until = await client.revision();
  for (let startRevision = 1; ;) {
    const scope = createScope("why", { clock, onFailure: () => undefined });
    let touched: number[] = [];
    const stopAt = (revision: number): void => {
      if (revision >= until) void scope.stop();
    };
    const end = await client.watch(
      { key: utf8(key), rangeEnd: new Uint8Array(0), startRevision, progress: true },
      {
        events: (events) => {
          for (const { kv } of events) {
            if (kv?.version === 1) touched = [];
            touched.push(kv?.modRevision ?? 0);
          }
          stopAt(touched.at(-1) ?? 0);
        },
        progress: stopAt,
      },
      scope,
    );
    await scope.stop();
    if (end.kind === "stopped") return touched;
    if (end.revision < startRevision)
      throw new AppError("cli.no-history", "the store did not report its oldest retained revision");
    startRevision = end.revision + 1;
  }
}
