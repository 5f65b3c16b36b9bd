// The options of each call, and their check. An unknown or empty option gets a process warning, because programs for earlier
// releases may pass one. A guard that a call would ignore is a TypeError.
import { createOptionChecker, type OptionRules } from "@keelson/base/internal";

export const checkOptions = createOptionChecker(warn);

const guardInPlaceOfOptions = { createRevision: "pass a guard as { guard }" };
const unguarded = { ...guardInPlaceOfOptions, guard: "only put, swap, delete and transaction take one" };
const guardMissing = { guard: "the write is not fenced" };
const leaseMissing = { lease: "the key does not expire" };
const read = ["encoding", "signal"];

export const rules = {
  connect: {
    known: ["endpoints", "tls", "user", "password"],
    whenEmpty: { tls: "only https endpoints are encrypted", user: "the client has no user" },
  },
  tls: {
    known: ["ca", "certificate", "key"],
    whenEmpty: { ca: "the system's CAs are trusted", certificate: "the client shows no certificate" },
  },
  signalOnly: { known: ["signal"], rejected: unguarded },
  read: { known: read, rejected: unguarded },
  get: { known: ["revision", ...read], rejected: unguarded },
  list: {
    known: ["revision", "limit", "after", ...read],
    rejected: unguarded,
    whenEmpty: { limit: "all keys are returned" },
  },
  watch: {
    known: ["fromRevision", "previous", ...read],
    rejected: unguarded,
    whenEmpty: { fromRevision: "the watch begins now" },
  },
  put: {
    known: ["lease", "guard", "signal"],
    rejected: guardInPlaceOfOptions,
    whenEmpty: { ...guardMissing, ...leaseMissing },
  },
  delete: { known: ["guard", "signal"], rejected: guardInPlaceOfOptions, whenEmpty: guardMissing },
  transaction: { known: ["guard", ...read], rejected: guardInPlaceOfOptions, whenEmpty: guardMissing },
  branches: { known: ["compare", "success", "failure"], whenEmpty: { compare: "the transaction is unconditional" } },
  operation: {
    known: ["get", "list", "put", "value", "lease", "delete", "deletePrefix"],
    whenEmpty: { ...leaseMissing, deletePrefix: "every key of the store is deleted" },
  },
  lease: { known: ["ttlSeconds", "signal"] },
  lock: { known: ["ttlSeconds", "lease", "signal"], whenEmpty: { lease: "the lock gets a lease of its own" } },
} as const satisfies Record<string, OptionRules>;

export function warn(message: string): void {
  process.emitWarning(message, "KeelsonWarning");
}

/** For objects that have always rejected an unknown field. */
export function allowOnly(object: object, fields: readonly string[]): void {
  if (typeof object !== "object") throw new TypeError(`expected an object with any of: ${fields.join(", ")}`);
  const unknown = Object.keys(object).find((name) => !fields.includes(name));
  if (unknown !== undefined) throw new TypeError(`unknown field "${unknown}": expected ${fields.join(", ")}`);
}

/** The value of a revision or a limit; 0 if it is absent. The wire format would turn anything else into 0 as well. */
export function countOption(name: string, value: number | undefined): number {
  const count = Number(value ?? 0);
  if (Number.isSafeInteger(count) && count >= 0) return count;
  throw new TypeError(`${name} must be a whole number, not ${value}`);
}

/**
 * Warns of the fields of a raw request that its message type lacks, such as `range_end` for `rangeEnd`. `known` is the request
 * after it was encoded and decoded.
 */
export function checkFields(call: string, given: unknown, known: unknown): void {
  if (!isMessage(given) || !isMessage(known)) return;
  if (!Array.isArray(given)) {
    const present = Object.entries(given).filter(([, value]) => value !== undefined);
    checkOptions(call, Object.fromEntries(present), {
      known: Object.keys(known),
      rejected: { guard: unguarded.guard },
    });
  }
  for (const [name, value] of Object.entries(given)) checkFields(call, value, known[name]);
}

function isMessage(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !ArrayBuffer.isView(value);
}
