// Bounds the wait of a lease renewal. A member that knows the same leader all the while must answer one soon, whatever it
// is applying. That holds only on a sound network, so the check runs only with the option `holdsEntry`.
import type { StoreNode } from "@keelson/service-store/member";
import type { SimContext } from "./context.ts";

const renewEveryMs = 50;
const renewalWaitMsMax = 1_000;

/** Renews a lease at the member until the faults end. The lease need not exist, since its renewal takes the same path. */
export function checkRenewalWaits(context: SimContext, name: string, { group, renewals, options }: StoreNode): void {
  const { scheduler } = context;
  const waiting = new Set<{ readonly askedMs: number }>();
  let leaderSinceMs = scheduler.nowMs;
  group.onStatus(() => (leaderSinceMs = scheduler.nowMs));
  options.scope.run("renewal-waits", async (scope) => {
    for (; !scope.stopped && scheduler.nowMs < context.options.safetyMs; await scope.sleep(renewEveryMs)) {
      const renewal = { askedMs: scheduler.nowMs };
      const [oldest = renewal] = waiting;
      const waitedMs = scheduler.nowMs - Math.max(oldest.askedMs, leaderSinceMs);
      if (group.leader !== undefined && waitedMs > renewalWaitMsMax)
        context.violation(`a renewal at ${name} has waited ${waitedMs.toFixed(0)} ms under one leader`);
      waiting.add(renewal);
      const forget = (): boolean => waiting.delete(renewal);
      renewals.renew(1n).then(forget, forget);
    }
  });
}
