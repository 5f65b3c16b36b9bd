// The renewals that the holder has sent without getting a response yet. One whose request timed out may have been
// applied all the same, and counts as soon as the Lease shows it.
import type { LeaseSpec } from "./lease.ts";

/** On the monotonic clock. */
export type Renewal = { readonly startedMs: number; readonly actsUntilMs: number; readonly writtenUntilMs: number };

export class SentRenewals {
  #sent: { readonly spec: LeaseSpec; readonly renewal: Renewal }[] = [];

  add(spec: LeaseSpec, renewal: Renewal): void {
    this.#sent = [...this.#sent.filter((one) => one.renewal.actsUntilMs > renewal.startedMs), { spec, renewal }];
  }

  /** The renewal that wrote `spec`. The others are forgotten, because their precondition no longer holds. */
  take(spec: LeaseSpec | undefined): Renewal | undefined {
    const fields = ["holderIdentity", "leaseTransitions", "leaseDurationSeconds", "renewTime"] as const;
    const found = this.#sent.find((one) => fields.every((field) => one.spec[field] === spec?.[field]));
    if (found !== undefined) this.#sent = [];
    return found?.renewal;
  }
}
