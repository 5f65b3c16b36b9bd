// Answers lease renewals that are committed, but wait in the log behind an entry that takes long to apply.
//
// A renewal's result depends only on its lease and on the cluster time, so it is known as soon as the entries before it
// are. This follows the leases through the waiting entries, by the same rules as apply.ts, and changes no state. Where
// it cannot be certain of a lease, the renewal waits for its turn like any other entry.
import type { etcdserverpb, storepb } from "@keelson/wire";
import type { LeaseInfo, StateEntry } from "./contract.ts";
import { granted, isDue, renewed } from "./lease-requests.ts";
import { decodeProposal } from "./proposal.ts";
import { checkLeaseGrant } from "./request-checks.ts";
import type { StateInstance } from "./state-instance.ts";

export class LeaseForecast {
  readonly #state: StateInstance;
  /** What the entries so far have made of a lease. The state has the others, however many of those entries it applies. */
  readonly #changed = new Map<bigint, LeaseInfo | "gone" | "uncertain">();
  #clusterTimeMs: number;
  /** Whether an entry may be denied when it is applied. */
  #mayDeny: boolean;

  /** Begins at the first entry that the state has not applied. */
  constructor(state: StateInstance) {
    this.#state = state;
    this.#clusterTimeMs = state.store.position.clusterTimeMs;
    this.#mayDeny = state.auth.enabled;
  }

  /**
   * Follows the next entry. If it is a renewal whose result is certain, returns its TTLs. `hasBegun` says that the entry
   * is being applied, and so was not denied.
   */
  follow({ payload }: StateEntry, { hasBegun }: { readonly hasBegun: boolean }): readonly number[] | undefined {
    const proposal = decodeProposal(payload);
    if (proposal === undefined) return undefined;
    this.#clusterTimeMs = Math.max(this.#clusterTimeMs, proposal.clusterTimeMs);
    const isAllowed = hasBegun || !this.#mayDeny || proposal.actor === undefined;
    const { auth, leaseGrant, leaseRevoke, leaseExpire, leaseRenew } = proposal;
    if (auth !== undefined) this.#mayDeny = true;
    if (leaseGrant !== undefined) this.#grant(leaseGrant, isAllowed);
    if (leaseRevoke !== undefined) this.#changed.set(leaseRevoke.ID, isAllowed ? "gone" : "uncertain");
    if (leaseExpire !== undefined) this.#expire(leaseExpire.id, isAllowed);
    return leaseRenew === undefined ? undefined : this.#renew(leaseRenew, isAllowed);
  }

  /** Another member may have applied a grant already, so that its client renews the lease here. */
  #grant(request: etcdserverpb.LeaseGrantRequest, isAllowed: boolean): void {
    if (checkLeaseGrant(request) !== undefined || request.ID === 0n || this.#lease(request.ID) !== "gone") return;
    this.#changed.set(request.ID, isAllowed ? granted(request, this.#clusterTimeMs) : "uncertain");
  }

  #expire(id: bigint, isAllowed: boolean): void {
    const lease = this.#lease(id);
    if (typeof lease !== "string" && isDue(lease, this.#clusterTimeMs))
      this.#changed.set(id, isAllowed ? "gone" : "uncertain");
  }

  #renew({ ids }: storepb.LeaseRenew, isAllowed: boolean): readonly number[] | undefined {
    const ttls: number[] = [];
    for (const id of ids) {
      const lease = isAllowed ? this.#lease(id) : "uncertain";
      if (lease === "uncertain") {
        this.#changed.set(id, lease);
        continue;
      }
      const after = renewed(lease === "gone" ? undefined : lease, this.#clusterTimeMs);
      if (after !== undefined) this.#changed.set(id, after);
      ttls.push(after?.grantedTtlSeconds ?? 0);
    }
    return ttls.length === ids.length ? ttls : undefined;
  }

  #lease(id: bigint): LeaseInfo | "gone" | "uncertain" {
    return this.#changed.get(id) ?? this.#state.leases.get(id) ?? "gone";
  }
}
