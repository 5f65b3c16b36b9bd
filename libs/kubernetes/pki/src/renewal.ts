// When a certificate is renewed, and with which validity. Pure.
//
// The wall clock may be years off, so a replacement is valid whenever the certificate that it replaces was: it starts when its CA
// does, as in kubeadm, and never expires earlier. A wrong clock can make a certificate last longer, but not make it useless.
import { dayMs, leafDays, type Validity } from "./x509.ts";

export type RenewalInput = {
  readonly nowMs: number;
  readonly ca: Validity;
  /** Default: a year. */
  readonly lifetimeMs?: number | undefined;
};

const defaultLifetimeMs = leafDays * dayMs;

/** True in the last third of its lifetime, and for a certificate that is not yet valid. */
export function isRenewalDue(current: Validity, { nowMs, ca, lifetimeMs = defaultLifetimeMs }: RenewalInput): boolean {
  // By this clock the CA itself is not valid, so nothing that it signs would be.
  if (nowMs < ca.fromMs || nowMs >= ca.toMs) return false;
  if (nowMs < current.fromMs) return true;
  return current.toMs - nowMs <= lifetimeMs / 3 && current.toMs < ca.toMs;
}

/** `atLeastUntilMs`: the expiry of what it replaces. */
export function validityOfReplacement(input: RenewalInput, atLeastUntilMs: number): Validity {
  const { nowMs, ca, lifetimeMs = defaultLifetimeMs } = input;
  const toMs = Math.max(Math.max(nowMs, ca.fromMs) + lifetimeMs, atLeastUntilMs);
  return { fromMs: ca.fromMs, toMs: Math.min(toMs, ca.toMs) };
}
