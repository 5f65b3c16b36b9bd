// Decides the next step towards a cluster whose Secrets are all encrypted with its newest key. The first key and every
// later one take the same steps, and each step follows from what is stored, so an interruption loses nothing. Pure.
import type { Keyring } from "./keyring.ts";
import type { Progress } from "./progress.ts";

/** What one copy of the keyring's file has, by the names of its keys. */
export type KeyHolder = {
  readonly name: string;
  readonly keys: readonly string[];
  readonly active?: string | undefined;
};

export type EncryptionFacts = {
  readonly own: KeyHolder;
  /** Every machine that runs an API server, or would after a takeover. */
  readonly holders: readonly KeyHolder[];
  /** Completes "waiting for". While it is set, no step is taken. */
  readonly obstacle?: string | undefined;
  readonly progress: Progress;
};

export type EncryptionStep =
  | { readonly kind: "add-key" | "activate" | "rewrite" | "done" }
  | { readonly kind: "wait"; readonly reason: string };

export function holderOf(name: string, { keys, active }: Keyring): KeyHolder {
  return { name, keys: keys.map((key) => key.name), active };
}

export function nextStep({ own, holders, obstacle, progress }: EncryptionFacts): EncryptionStep {
  if (obstacle !== undefined) return { kind: "wait", reason: obstacle };
  const newest = own.keys.at(-1);
  // A new first key would hide that the old one is missing.
  if (newest === undefined && progress.rewrittenWith !== undefined)
    return { kind: "wait", reason: `the file with the key ${progress.rewrittenWith} to be put back` };
  if (holders.some(({ keys }) => keys.some((key) => !own.keys.includes(key))))
    return { kind: "wait", reason: `${own.name} to get the new key` };
  if (newest === undefined || newest === progress.retired) return { kind: "add-key" };
  const lacking = holders.filter(({ keys }) => !keys.includes(newest));
  if (lacking.length > 0) return { kind: "wait", reason: `${namesOf(lacking)} to get the new key` };
  if (own.active !== newest) return { kind: "activate" };
  const behind = holders.filter(({ active }) => active !== newest);
  if (behind.length > 0) return { kind: "wait", reason: `${namesOf(behind)} to encrypt with the new key` };
  return { kind: progress.rewrittenWith === newest && progress.hasPlainCopies !== true ? "done" : "rewrite" };
}

/** Returns a line for `keelson status`, or undefined if neither a rotation nor the first encryption is unfinished. */
export function describeUnfinished(facts: EncryptionFacts): string | undefined {
  const { own, progress } = facts;
  const newest = own.keys.at(-1);
  const isFirst = own.active === undefined || progress.hasPlainCopies === true;
  const isRotation = newest === progress.retired || (own.keys.length > 1 && progress.rewrittenWith !== newest);
  if (!isFirst && !isRotation) return undefined;
  const what = isFirst ? "the encryption of Secrets" : "the rotation of the encryption key";
  const step = nextStep(facts);
  if (step.kind === "wait") return `${what} is unfinished: waiting for ${step.reason}`;
  if (step.kind !== "rewrite") return `${what} is unfinished: the new key is not in use yet`;
  return `${what} is unfinished: ${progress.failure ?? "Secrets are being rewritten"}`;
}

function namesOf(holders: readonly KeyHolder[]): string {
  return holders
    .map(({ name }) => name)
    .toSorted()
    .join(", ");
}
