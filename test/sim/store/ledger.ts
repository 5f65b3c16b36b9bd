// The ground truth of a run: every revision that any member applied, with its hash and the time it was first applied,
// and the leader of each term. It detects disagreement between members immediately.
import { text } from "@keelson/base";
import type { ApplyResult } from "@keelson/etcd";
import type { SimContext } from "./context.ts";
import type { StoreNode } from "@keelson/service-store/member";

export type LedgerRecord = NonNullable<ApplyResult["record"]>;

export type Entry = {
  readonly record: LedgerRecord;
  readonly appliedAtMs: number;
  /** The id of the operation that created it; empty for the store's own changes. */
  readonly operation: string;
};

export class Ledger {
  readonly #context: SimContext;
  readonly entries = new Map<number, Entry>();
  readonly byOperation = new Map<string, number[]>();
  readonly #leaders = new Map<number, string>();
  readonly #states = new Map<number, { readonly hash: number; readonly revision: number; readonly by: string }>();
  readonly #renewals = new Map<number, string>();
  head = 1;
  compacted = 0;
  /** The highest revision that a member has evicted from its full cache for slow watchers. */
  evicted = 0;
  /** When the newest leader was first seen. */
  leaderSinceMs = 0;

  constructor(context: SimContext) {
    this.#context = context;
  }

  get terms(): number {
    return this.#leaders.size;
  }

  /** Looks at a member that has just started, and at everything it applies from now on. */
  observe(name: string, node: StoreNode, { mayBeDamaged }: { readonly mayBeDamaged: boolean }): void {
    const { state, group, hub } = node;
    const publish = hub.publish.bind(hub);
    hub.publish = (results) => {
      for (const { record } of results) if (record !== undefined) this.#take(name, record);
      publish(results);
    };
    const reset = hub.reset.bind(hub);
    hub.reset = () => {
      this.#context.count("snapshot installed");
      reset();
    };
    const { recent } = hub;
    const push = recent.push.bind(recent);
    recent.push = (record) => {
      const before = recent.oldestRevision ?? record.revision;
      push(record);
      const after = recent.oldestRevision ?? before;
      if (after > before) this.evicted = Math.max(this.evicted, after - 1);
    };
    const foresee = state.foresee.bind(state);
    state.foresee = (entries) => {
      const results = foresee(entries);
      for (const result of results) this.#compareRenewal(name, result);
      if (results.length > 0) this.#context.count("renewal foreseen");
      return results;
    };
    const applyStep = state.applyStep.bind(state);
    state.applyStep = (entries, roomBytes) => {
      const results = applyStep(entries, roomBytes);
      for (const result of results) this.#compareRenewal(name, result);
      if (state.isApplying) {
        this.#context.count("entry paused");
        this.#compareState(name, state);
      }
      return results;
    };
    let revision = 0;
    let applied = 0;
    const look = (): void => {
      if (state.revision < revision || state.appliedIndex < applied) {
        this.#context.violation(
          `${name} went back from revision ${revision} (index ${applied}) to ${state.revision} (${state.appliedIndex})`,
        );
      }
      revision = state.revision;
      applied = state.appliedIndex;
      this.compacted = Math.max(this.compacted, state.compactedRevision);
      this.#compareState(name, state);
      const { commitIndex } = group.status();
      // A snapshot may briefly be ahead of the core's commit index. Entries never are.
      if (applied > commitIndex && state.appliedTerm <= group.status().term)
        this.#context.reached("applied ahead of commit");
    };
    // Reading everything would find the damage that the member must find by itself. But its start may have been the
    // first to apply some revisions, and nobody was observing it yet.
    const first = Math.max(state.compactedRevision, mayBeDamaged ? this.head + 1 : 2);
    const stored = first > state.revision ? [] : state.scanRevisions(first, 1_000_000);
    for (const record of stored) this.#take(name, record);
    look();
    node.events.onApplied(look);
    group.onStatus(({ role, term }) => {
      if (role !== "leader") return;
      const other = this.#leaders.get(term);
      if (other !== undefined && other !== name)
        this.#context.violation(`two leaders in term ${term}: ${other} and ${name}`);
      if (other === undefined) {
        this.#context.story(`${name} leads term ${term}`);
        this.leaderSinceMs = this.#context.scheduler.nowMs;
      }
      this.#leaders.set(term, name);
    });
  }

  /** A renewal has one result, whether a member knew it ahead or applied it. */
  #compareRenewal(name: string, { index, outcome }: ApplyResult): void {
    if (!outcome.ok || outcome.value.op !== "leaseRenew") return;
    const ttls = outcome.value.ttls.join();
    const known = this.#renewals.get(index) ?? ttls;
    this.#renewals.set(index, known);
    if (known !== ttls)
      this.#context.violation(`the renewal at index ${index} gives ${ttls} on ${name}, and gave ${known}`);
  }

  #compareState(name: string, state: StoreNode["state"]): void {
    const known = this.#states.get(state.appliedIndex);
    const { stateHash: hash, revision } = state;
    if (known === undefined) this.#states.set(state.appliedIndex, { hash, revision, by: name });
    else if (known.hash !== hash || known.revision !== revision) {
      this.#context.violation(
        `at index ${state.appliedIndex} ${name} has revision ${revision} hash ${hash}, ${known.by} had ${known.revision} hash ${known.hash}`,
      );
    }
  }

  #take(name: string, record: LedgerRecord): void {
    const known = this.entries.get(record.revision);
    if (known !== undefined) {
      if (known.record.stateHash !== record.stateHash || known.record.term !== record.term) {
        this.#context.violation(
          `revision ${record.revision} differs: ${name} has hash ${record.stateHash} term ${record.term}, before it was ${known.record.stateHash} term ${known.record.term}`,
        );
      }
      return;
    }
    const operation = operationOf(record.cause);
    this.entries.set(record.revision, { record, operation, appliedAtMs: this.#context.scheduler.nowMs });
    this.head = Math.max(this.head, record.revision);
    this.#context.scheduler.note(record.stateHash);
    if (operation === "") return;
    const made = this.byOperation.get(operation);
    if (made === undefined) this.byOperation.set(operation, [record.revision]);
    else {
      made.push(record.revision);
      this.#context.violation(`operation ${operation} took effect twice, in revisions ${made.join(" and ")}`);
    }
  }
}

function operationOf(cause: Uint8Array): string {
  if (cause.length === 0) return "";
  const { request } = JSON.parse(text(cause)) as { readonly request?: string };
  return request ?? "";
}
