// How an authority is followed by the next one, as a pure function of what a place holds and of the time. Times alone decide, so
// that machines need no talk to take each step within the same hour:
//
//   two thirds of its life   an heir is made, one for the whole cluster, and everybody trusts both
//   `overlapMs` later        the heir signs: whoever did not know it has a certificate no more, and so had to ask
//   `overlapMs` later        the old one is forgotten: whatever it signed has ended
import { leafDays, type Life } from "./authority.ts";

const dayMs = 24 * 60 * 60 * 1_000;

/** How long a machine may be off at the wrong moment. */
const absenceDays = 30;

/** A certificate's life, and a machine that was away when it began. */
export const overlapMs = (leafDays + absenceDays) * dayMs;

export type Known = Life & { readonly id: string };

export type AuthorityView = {
  /** Whom this place trusts; who signs comes first. */
  readonly trusted: readonly Known[];
  /** Whose key is in use here; undefined where people sign elsewhere. */
  readonly signer: string | undefined;
  /** Whose key waits here. */
  readonly heir: string | undefined;
};

/** `meet`: learn the cluster's heir with its key; until it signs, make sure that it is still the same. */
export type Step = "none" | "meet" | "hand-over" | "forget";

export function nextStep(view: AuthorityView, nowMs: number): Step {
  const { trusted, heir } = view;
  const signer = trusted.find(({ id }) => id === view.signer);
  if (signer === undefined) return "none";
  const next = heirOf(trusted, signer);
  if (next !== undefined && nowMs >= handOverMs(signer, next)) return heir === next.id ? "hand-over" : "meet";
  if (next !== undefined || nowMs >= dueMs(signer)) return "meet";
  return trusted.some((one) => one.id !== signer.id && nowMs >= forgetMs(one, signer)) ? "forget" : "none";
}

/** What the place holds after a step. `met`: the cluster's heir, for `meet`. */
export function afterStep(view: AuthorityView, step: Step, nowMs: number, met?: Known): AuthorityView {
  const { trusted, heir } = view;
  const signer = trusted.find(({ id }) => id === view.signer);
  if (signer === undefined || step === "none") return view;
  if (step === "meet") {
    if (met === undefined) return view;
    // Another heir than the cluster's was never used.
    const others = trusted.filter((one) => one.id !== signer.id && one.fromMs <= signer.fromMs);
    return { trusted: [signer, met, ...others], signer: signer.id, heir: met.id };
  }
  if (step === "hand-over") {
    const first = trusted.filter(({ id }) => id === heir);
    return { trusted: [...first, ...trusted.filter(({ id }) => id !== heir)], signer: heir, heir: undefined };
  }
  return { ...view, trusted: trusted.filter((one) => one.id === signer.id || nowMs < forgetMs(one, signer)) };
}

/** When two thirds of a life are over. */
export function dueMs({ fromMs, toMs }: Life): number {
  return fromMs + ((toMs - fromMs) * 2) / 3;
}

function heirOf(trusted: readonly Known[], signer: Known): Known | undefined {
  return trusted.filter(({ fromMs }) => fromMs > signer.fromMs).toSorted((a, b) => b.fromMs - a.fromMs)[0];
}

/** One that lives for a short time only has its heir sign in the middle of what is left. */
function handOverMs(old: Life, heir: Life): number {
  return heir.fromMs + Math.min(overlapMs, (old.toMs - heir.fromMs) / 2);
}

function forgetMs(old: Life, heir: Life): number {
  return Math.min(old.toMs, handOverMs(old, heir) + overlapMs);
}
