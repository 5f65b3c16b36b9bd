// Every version of every role and binding that the history has, in memory. It follows the history's index, and reads
// each change from the store once. A version that is missing here grants nothing, so whatever is lost fails closed.
import { decodeStored, isJsonObject, type KubeObject } from "@keelson/api";
import { Deque, text, utf8 } from "@keelson/base";
import { prefixRange, type StoreEntry } from "@keelson/etcd-client";
import { type History, type ObjectRef, refOfKey, type RevisionIndex } from "@keelson/history";
import { mvccpb } from "@keelson/wire";
import { rbacResources } from "../auth/authorizer.ts";
import { rbacHistory as limits, storePageKeys } from "../limits.ts";
import { rbacGroup, type RbacVersion, rbacVersionOf, type RbacVersions } from "./rbac-versions.ts";

/** `until` is set when the next change of its key is read. */
type Kept = Omit<RbacVersion, "until"> & { until: number; readonly collection: string };

export class RbacHistory {
  readonly #history: History;
  #timeline: Timeline | undefined;
  #reading: Promise<unknown> = Promise.resolve();

  constructor(history: History) {
    this.#history = history;
  }

  /** The versions up to at least this revision of the history. */
  upTo(revision: number): Promise<RbacVersions> {
    const read = this.#reading.then(() => this.#read(revision));
    this.#reading = read.catch(() => undefined); // its caller sees the failure, and the next read resumes
    return read;
  }

  async #read(revision: number): Promise<RbacVersions> {
    const history = this.#history;
    // An index that has grown from the event log is ahead of what the store has confirmed, which a scan puts right.
    if (history.index.revision < revision || this.#timeline?.hasChangesToRead(history.index) !== false)
      await history.catchUp();
    // A restore brings a new index, in which the same revisions mean other changes.
    if (this.#timeline?.index !== history.index) this.#timeline = new Timeline(history);
    const timeline = this.#timeline;
    await timeline.catchUp();
    return (resource, namespace) => timeline.versionsOf(`${resource}/${namespace}`);
  }
}

/** The versions of one index. */
class Timeline {
  readonly index: RevisionIndex;
  readonly #source: History["source"];
  readonly #byCollection = new Map<string, Set<Kept>>();
  readonly #current = new Map<string, Kept>();
  /** In the order in which they ended. */
  readonly #ended = new Deque<Kept>();
  #revision = 0;
  /** False while objects may be missing that have not changed since the history begins. */
  #hasState = false;

  constructor({ index, source }: History) {
    this.index = index;
    this.#source = source;
  }

  versionsOf(collection: string): Iterable<RbacVersion> {
    return this.#byCollection.get(collection) ?? [];
  }

  hasChangesToRead(index: RevisionIndex): boolean {
    return (
      index !== this.index || !this.#hasState || index.forward(this.#revision, Infinity, isRbac).next().done !== true
    );
  }

  async catchUp(): Promise<void> {
    const { revision: head, compacted } = this.index;
    if (compacted > this.#revision) this.#forgetCurrent();
    const changed = [...new Set(this.index.forward(this.#revision, head, isRbac).map(({ revision }) => revision))];
    for (let at = 0; at < changed.length; at += limits.readBatch) {
      const wanted = changed.slice(at, at + limits.readBatch);
      const found = new Map((await this.#source.revisions(wanted)).map(({ revision, events }) => [revision, events]));
      for (const revision of wanted) {
        const events = found.get(revision);
        if (events === undefined) this.#forgetCurrent();
        for (const event of events ?? []) this.#apply(event, revision);
        this.#revision = revision;
      }
      this.#dropOld();
    }
    this.#revision = head;
    if (!this.#hasState) await this.#readState(head);
    this.#dropOld();
  }

  /** Changes have been missed, so it is not known until when the current versions stayed so. */
  #forgetCurrent(): void {
    for (const version of this.#current.values()) this.#end(version, this.#revision + 1);
    this.#current.clear();
    this.#hasState = false;
  }

  #apply({ type, kv, prevKv }: mvccpb.Event, revision: number): void {
    if (kv === undefined) return;
    const key = text(kv.key);
    const before = this.#current.get(key) ?? (prevKv && this.#add(keptOf(prevKv)));
    const after = type === mvccpb.EventType.DELETE ? undefined : keptOf(kv);
    // The controller of aggregated roles rewrites their rules, and many tools rewrite annotations.
    if (before !== undefined && after !== undefined && contentOf(before) === contentOf(after)) {
      this.#current.set(key, before);
      return;
    }
    if (before !== undefined) this.#end(before, revision);
    this.#current.delete(key);
    if (after !== undefined) this.#current.set(key, after);
    this.#add(after);
  }

  async #readState(revision: number): Promise<void> {
    for (const resource of rbacResources) {
      const { from: first, end } = prefixRange(`/registry/${resource}/`);
      for (let from: Uint8Array | undefined = first; from !== undefined;) {
        const { entries, count } = await this.#source.range(from, end, { revision, limit: storePageKeys });
        for (const entry of entries.filter(({ key }) => !this.#current.has(text(key)))) {
          const version = this.#add(keptOf(entry));
          if (version !== undefined) this.#current.set(text(entry.key), version);
        }
        const last = count > entries.length ? entries.at(-1) : undefined;
        from = last && utf8(`${text(last.key)}\0`);
      }
    }
    this.#hasState = true;
  }

  #add(version: Kept | undefined): Kept | undefined {
    if (version === undefined) return undefined;
    const versions = this.#byCollection.get(version.collection) ?? new Set();
    this.#byCollection.set(version.collection, versions.add(version));
    return version;
  }

  #end(version: Kept, revision: number): void {
    version.until = revision;
    this.#ended.pushBack(version);
  }

  #dropOld(): void {
    for (let oldest = this.#ended.peekFront(); oldest !== undefined; oldest = this.#ended.peekFront()) {
      if (oldest.until > this.index.compacted && this.#ended.size <= limits.endedVersionsMax) return;
      this.#ended.popFront();
      const versions = this.#byCollection.get(oldest.collection);
      versions?.delete(oldest);
      if (versions?.size === 0) this.#byCollection.delete(oldest.collection);
    }
  }
}

function isRbac({ group }: ObjectRef): boolean {
  return group === rbacGroup;
}

/** Undefined for a key of another resource, which a transaction may have changed too. */
function keptOf({ key, value, modRevision }: Pick<StoreEntry, "key" | "value" | "modRevision">): Kept | undefined {
  const ref = refOfKey(text(key));
  if (ref === undefined || !isRbac(ref)) return undefined;
  const stored = decodeStored(value);
  const object =
    stored.ok && isJsonObject(stored.object["metadata"]) ? (stored.object as KubeObject) : { metadata: {} };
  return { ...rbacVersionOf(ref.resource, object, modRevision), collection: `${ref.resource}/${ref.namespace}` };
}

function contentOf({ role, binding }: RbacVersion): string {
  return JSON.stringify(role ?? binding);
}
