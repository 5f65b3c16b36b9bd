// Bugs that make a write take effect twice, or not as answered. The ledger must find each.
import type { LedgerSimOptions } from "../ledger/options.ts";
import type { PlantedBug } from "./planted-bug.ts";

type Preset = Partial<LedgerSimOptions>;

const transactions = "libs/store/etcd-client/src/transactions.ts";
const duplicateFilter = "libs/store/etcd/src/sessions/duplicate-filter.ts";
const sessionTable = "libs/store/etcd/src/sessions/session-table.ts";

const lostMessages: Preset = {
  workloads: ["reused"],
  faults: ["lost-request", "lost-response", "late-request"],
  faultShare: 0.3,
  withoutSessions: [],
};
const asOnEtcd: Preset = { ...lostMessages, withoutSessions: ["s1", "s2", "s3"] };
const slowWrites: Preset = { faults: ["slow-request", "paused-caller"], faultShare: 0.3, thinkMs: 10, faultMs: 500 };

const bugs: readonly Omit<Extract<PlantedBug, { readonly finder: "ledger" }>, "finder">[] = [
  {
    name: "creates-again",
    what: "without a session, a creation whose response was lost is repeated, though its object was deleted since",
    file: transactions,
    find: "modRevision > 0 &&",
    replace: "",
    narrow: asOnEtcd,
  },
  {
    name: "conflict-with-itself",
    what: "without a session, a compare that fails because of the lost attempt counts as a conflict",
    file: transactions,
    find: "mayBeApplied && !response.succeeded",
    replace: "false",
    narrow: { ...asOnEtcd, workloads: ["finalizers"] },
  },
  {
    name: "swap-always-wins",
    what: "without a session, a compare that fails after a lost attempt counts as a success",
    file: transactions,
    find: "if (mayBeApplied && !response.succeeded)",
    replace:
      "if (mayBeApplied && !this.#metadata[causeMetadata]) return { ...response, succeeded: true };\nif (mayBeApplied && !response.succeeded)",
    narrow: { ...asOnEtcd, workloads: ["swap", "counter"] },
  },
  {
    name: "retry-after-uncertain",
    what: "an uncertain outcome has Retry-After, so client-go repeats a create with generateName",
    file: "services/apiserver/src/filters/error-status.ts",
    find: "return internalError(error.message);",
    replace: "return timeout(error.message, 1);",
    narrow: { ...asOnEtcd, workloads: ["generated"] },
  },
  {
    name: "duplicate-of-applied",
    what: "the leader appends a repeated transaction whose first attempt was applied",
    file: duplicateFilter,
    find: 'outcome !== "not-applied" || ',
    replace: "",
    narrow: lostMessages,
  },
  {
    name: "duplicate-of-appended",
    seed: 5,
    what: "the leader appends a repeated transaction whose first attempt is in its log, but not applied yet",
    file: duplicateFilter,
    find: " || this.#appended.has(name)",
    replace: "",
    narrow: { ...lostMessages, faultMs: 10 },
  },
  {
    name: "duplicate-of-earlier-term",
    what: "a new leader appends a repeated transaction before it has applied its predecessor's entries",
    file: duplicateFilter,
    find: "this.#state.appliedTerm < term",
    replace: "false",
    narrow: { workloads: ["generated"], faults: ["kill-leader"], faultEveryMs: 200, thinkMs: 5, withoutSessions: [] },
  },
  {
    name: "late-original",
    seed: 2,
    what: "a first attempt is applied when it arrives after its outcome was dropped from the session",
    file: sessionTable,
    find: ' || write.sequence < session.lowestOpen) return "forgotten"',
    replace: ') return "forgotten"',
    narrow: lostMessages,
  },
  {
    name: "outcomes-not-restored",
    what: "a member that restarts has its sessions without their outcomes",
    file: sessionTable,
    find: "for (const outcome of row.outcomes) this.#keep(session, outcome);",
    replace: "",
    narrow: {
      ...lostMessages,
      workloads: ["generated"],
      faults: ["lost-response", "kill-leader"],
      faultMs: 3_000,
      faultEveryMs: 200,
      snapshotCount: 10,
    },
  },
  {
    name: "unconditional-reservation",
    what: "a Service's transaction does not compare its reservations",
    file: "libs/store/etcd-client/src/writes.ts",
    find: "compare.push(compareFor(condition));",
    replace: ";",
    narrow: { ...slowWrites, workloads: ["services"] },
  },
  {
    name: "unconditional-charge",
    seed: 4,
    what: "a charge overwrites the usage that another API server has stored",
    file: "services/apiserver/src/quota/charger.ts",
    find: "write.send({ conditions, changes })",
    replace: "write.send({ conditions: [], changes })",
    narrow: { ...slowWrites, workloads: ["quota"], thinkMs: 100 },
  },
  {
    name: "unconditional-eviction",
    seed: 2,
    what: "two evictions take the same disruption from a budget",
    file: "services/apiserver/src/registry/core/pod/eviction.ts",
    find: "transaction.require(prefix + name, stored.revision);",
    replace: "",
    narrow: { ...slowWrites, workloads: ["evictions"], faultMs: 100, writes: 400 },
  },
  {
    name: "stale-clean-up",
    what: "the clean-up of a deleted CRD deletes the objects of its successor",
    file: "services/apiserver/src/extensions/definitions.ts",
    find: "await transaction.guard(keyOfDefinition(definition), checkSame)",
    replace: "undefined",
    narrow: { ...slowWrites, workloads: ["definitions"], faultShare: 0.15, writes: 300 },
  },
];

export const ledgerBugs: readonly PlantedBug[] = bugs.map((bug) => ({ ...bug, finder: "ledger" }));
