// The scheduled rotation of a CA, as a pure function of a machine's files and the time. Time alone decides, so machines take each
// step at about the same time without coordination:
//
//   two thirds of its lifetime   the next CA is created, one for the whole cluster, and both are trusted
//   `overlapMs` later            the next CA signs: every certificate was renewed meanwhile, so its owner has the new trust bundle
//   `overlapMs` later            the old CA leaves the trust bundle: everything that it signed has expired
import { dayMs, leafDays, type Validity } from "../x509.ts";

/** How long a machine may be off at the worst moment. */
const absenceDays = 30;

export const overlapMs = (leafDays + absenceDays) * dayMs;

export type KnownCa = Validity & { readonly id: string };

export type CaView = {
  /** The trust bundle; the signer comes first. */
  readonly trusted: readonly KnownCa[];
  /** The CA whose key is in use here; undefined for an external CA. */
  readonly signer: string | undefined;
  /** The next CA, if its key is here. */
  readonly next: string | undefined;
};

/** `fetch-next`: get the cluster's next CA with its key. It is repeated until that CA signs, to check that it is still the same. */
export type Step = "none" | "fetch-next" | "switch" | "drop-old";

export function nextStep(view: CaView, nowMs: number): Step {
  const { trusted } = view;
  const signer = trusted.find(({ id }) => id === view.signer);
  if (signer === undefined) return "none";
  const next = newestAfter(trusted, signer);
  if (next !== undefined && nowMs >= switchMs(signer, next)) return view.next === next.id ? "switch" : "fetch-next";
  if (next !== undefined || nowMs >= dueMs(signer)) return "fetch-next";
  return trusted.some((one) => one.id !== signer.id && nowMs >= dropMs(one, signer)) ? "drop-old" : "none";
}

/** The files after a step. `fetched`: the cluster's next CA, for `fetch-next`. */
export function afterStep(view: CaView, step: Step, nowMs: number, fetched?: KnownCa): CaView {
  const { trusted, next } = view;
  const signer = trusted.find(({ id }) => id === view.signer);
  if (signer === undefined || step === "none") return view;
  if (step === "fetch-next") {
    if (fetched === undefined) return view;
    // A next CA other than the cluster's has never signed, so it can go.
    const older = trusted.filter((one) => one.id !== signer.id && one.fromMs <= signer.fromMs);
    return { trusted: [signer, fetched, ...older], signer: signer.id, next: fetched.id };
  }
  if (step === "switch") {
    const first = trusted.filter(({ id }) => id === next);
    return { trusted: [...first, ...trusted.filter(({ id }) => id !== next)], signer: next, next: undefined };
  }
  return { ...view, trusted: trusted.filter((one) => one.id === signer.id || nowMs < dropMs(one, signer)) };
}

/** When two thirds of a lifetime are over. */
export function dueMs({ fromMs, toMs }: Validity): number {
  return fromMs + ((toMs - fromMs) * 2) / 3;
}

function newestAfter(trusted: readonly KnownCa[], signer: KnownCa): KnownCa | undefined {
  return trusted.filter(({ fromMs }) => fromMs > signer.fromMs).toSorted((a, b) => b.fromMs - a.fromMs)[0];
}

/** A short-lived CA is replaced in the middle of its remaining lifetime. */
function switchMs(old: Validity, next: Validity): number {
  return next.fromMs + Math.min(overlapMs, (old.toMs - next.fromMs) / 2);
}

function dropMs(old: Validity, next: Validity): number {
  return Math.min(old.toMs, switchMs(old, next) + overlapMs);
}
