// The options of each call, and their check. An option that a call would ignore, or that is empty and would widen or weaken
// it, is a TypeError.
import { inspect } from "node:util";
import { checkOptions, type OptionRules } from "@keelson/base";

const guardInPlaceOfOptions = { key: "Pass a guard as { guard }", lock: "Pass { guard: lock.guard }" };
const unguarded = { guard: "Only put, swap, delete and transaction take one" };
const guardMissing = { guard: "the write is not fenced" };
const leaseMissing = { lease: "the key does not expire" };
const noCertificate = "the client shows no certificate";
const read = ["encoding", "signal"];

export const rules = {
  connect: {
    known: ["endpoints", "tls", "user", "password"],
    whenEmpty: { tls: "only https endpoints are encrypted", user: "the client has no user" },
  },
  tls: {
    known: ["ca", "certificate", "key"],
    whenEmpty: { ca: "the system's CAs are trusted", certificate: noCertificate, key: noCertificate },
  },
  signalOnly: { known: ["signal"], misplaced: unguarded },
  read: { known: read, misplaced: unguarded },
  get: { known: ["revision", ...read], misplaced: unguarded },
  list: {
    known: ["revision", "limit", "after", ...read],
    misplaced: unguarded,
    whenEmpty: { limit: "all keys are returned" },
  },
  watch: {
    known: ["fromRevision", "previous", ...read],
    misplaced: unguarded,
    whenEmpty: { fromRevision: "the watch begins now" },
  },
  put: {
    known: ["lease", "guard", "signal"],
    misplaced: guardInPlaceOfOptions,
    whenEmpty: { ...guardMissing, ...leaseMissing },
  },
  delete: { known: ["guard", "signal"], misplaced: guardInPlaceOfOptions, whenEmpty: guardMissing },
  transaction: { known: ["guard", ...read], misplaced: guardInPlaceOfOptions, whenEmpty: guardMissing },
  branches: { known: ["compare", "success", "failure"], whenEmpty: { compare: "the transaction is unconditional" } },
  putOperation: { known: ["put", "value", "lease"], whenEmpty: leaseMissing },
  lease: { known: ["ttlSeconds", "signal"] },
  lock: { known: ["ttlSeconds", "lease", "signal"], whenEmpty: { lease: "the lock gets a lease of its own" } },
} as const satisfies Record<string, OptionRules>;

/** The value of a revision or a limit; 0 if it is absent. The wire format would turn anything else into 0 as well. */
export function countOption(name: string, value: number | undefined): number {
  if (value === undefined) return 0;
  if (isWholeNumber(value) && Number.isSafeInteger(Number(value))) return Number(value);
  throw new TypeError(`${name} must be a whole number, not ${inspect(value)}`);
}

/** A lease ID has 63 bits, so a number that is not a safe integer has been rounded to the ID of another lease. */
export function leaseId(value: bigint): bigint {
  if (typeof value === "bigint" || isWholeNumber(value)) return BigInt(value);
  throw new TypeError(`lease must be a bigint, such as the id of a lease, not ${inspect(value, { depth: -1 })}`);
}

function isWholeNumber(value: unknown): boolean {
  if (typeof value === "number") return Number.isSafeInteger(value) && value >= 0;
  return (typeof value === "bigint" || typeof value === "string") && /^\d+$/.test(String(value));
}

/**
 * Throws a `TypeError` for a field of a raw request that the store would not get as it was given: one that its message type
 * lacks, such as `range_end` for `rangeEnd`, or one of the wrong type. `sent` is the request after it was encoded and decoded.
 */
export function checkFields(path: string, given: unknown, sent: unknown): void {
  if (given === undefined || given === null) return;
  // Bytes are sent as they are. In place of a message, they are that message already encoded.
  if (ArrayBuffer.isView(given) && typeof sent === "object") return;
  if (!isMessage(given) || !isMessage(sent)) {
    if (isScalar(given) && isScalar(sent) && String(given) === String(sent)) return;
    throw new TypeError(`${path} has the wrong type or is out of range, so it would not be sent as it is`);
  }
  if (!Array.isArray(given))
    checkOptions(path, given, { known: Object.keys(sent), misplaced: { guard: unguarded.guard } });
  for (const [name, value] of Object.entries(given)) checkFields(`${path}.${name}`, value, sent[name]);
}

function isScalar(value: unknown): value is string | number | bigint | boolean {
  return ["string", "number", "bigint", "boolean"].includes(typeof value);
}

function isMessage(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !ArrayBuffer.isView(value);
}
