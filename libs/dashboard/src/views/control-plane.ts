// The control plane now: the store's members, the API servers, the leaders of the other components, certificates.
import type { MemberStatus } from "@keelson/feeds";
import { listAt, textAt } from "@keelson/history";
import { isTransient, orElse } from "../cluster/api.ts";
import { type Operation, poll } from "../operation.ts";

export type Leader = {
  readonly component: string;
  readonly holder: string;
  readonly sinceMs: number;
  readonly transitions: number;
};

/** As the API server serves it at /controlplane. */
type Status = {
  readonly server: string;
  readonly members: readonly MemberStatus[];
  readonly certificates: readonly {
    readonly purpose: string;
    readonly notBeforeMs: number;
    readonly notAfterMs: number;
  }[];
};

export type ControlPlane = Status & { readonly apiServers: readonly string[]; readonly leaders: readonly Leader[] };

export const controlPlane: Operation<object, ControlPlane> = (context) => {
  const { api } = context.user;
  let objects: Omit<ControlPlane, keyof Status> = { apiServers: [], leaders: [] };
  let reading: Promise<void> | undefined;
  // These reads need a quorum. The members must stay visible without one, so nothing waits for them.
  const readObjects = async (): Promise<void> => {
    const [leases, slices] = await Promise.all([
      orElse(api.get("/apis/coordination.k8s.io/v1/namespaces/kube-system/leases"), {}),
      orElse(api.get("/apis/discovery.k8s.io/v1/namespaces/default/endpointslices/kubernetes"), {}),
    ]);
    objects = {
      apiServers: listAt(slices, "endpoints").map((endpoint) => textAt(listAt(endpoint, "addresses")[0])),
      leaders: listAt(leases, "items")
        .filter((lease) => textAt(lease, "spec", "acquireTime") !== "")
        .map((lease) => ({
          component: textAt(lease, "metadata", "name"),
          holder: textAt(lease, "spec", "holderIdentity"),
          sinceMs: Date.parse(textAt(lease, "spec", "acquireTime")),
          transitions: Number(textAt(lease, "spec", "leaseTransitions")),
        })),
    };
  };
  return poll(context, { at: undefined, intervalMs: 400 }, async () => {
    reading ??= readObjects()
      .catch((error: unknown) => (isTransient(error) ? undefined : context.warn(error)))
      .finally(() => (reading = undefined));
    return { ...((await api.get("/controlplane")) as Status), ...objects };
  });
};
