// The control plane now: the store's members, the API servers, the leaders of the other components, and certificates.
import { listAt, textAt } from "@keelson/api";
import { hasStatus } from "@keelson/control";
import type { MemberStatus } from "@keelson/etcd-client";
import type { Retention } from "@keelson/history";
import { isTransient, orElse } from "../cluster/api.ts";
import { hasHistory, requireLive } from "../cluster/history.ts";
import { Unavailable } from "../cluster/unavailable.ts";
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

export type ControlPlane = Status & {
  readonly apiServers: readonly string[];
  readonly leaders: readonly Leader[];
  /** Undefined until the API server has said it. */
  readonly retention: Retention | undefined;
};

const pollMs = 400;
const pollsPerRetention = 25;

export const controlPlane: Operation<object, ControlPlane> = async (context, parameters) => {
  const { user } = context;
  requireLive(user, "the members of the control plane");
  if (user.api.router !== undefined || !(await hasHistory(user)))
    throw new Unavailable("not-saved", "only a Keelson cluster reports on its control plane");
  await follow(context, parameters);
};

const follow: Operation<object, ControlPlane> = (context) => {
  const { api } = context.user;
  let objects: Omit<ControlPlane, keyof Status | "retention"> = { apiServers: [], leaders: [] };
  let retention: Retention | undefined;
  let polls = 0;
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
  const readRetention = async (): Promise<void> => {
    // 503: the store keeps no history.
    const asked = orElse(api.history.get<Retention>("retention"), undefined);
    retention = await asked.catch((error: unknown) => (hasStatus(error, 503) ? undefined : Promise.reject(error)));
  };
  const warn = (error: unknown): void => (isTransient(error) ? undefined : context.warn(error));
  return poll(context, { at: undefined, intervalMs: pollMs }, async () => {
    if (polls++ % pollsPerRetention === 0) void readRetention().catch(warn);
    reading ??= readObjects()
      .catch(warn)
      .finally(() => (reading = undefined));
    return { ...((await api.get("/controlplane")) as Status), ...objects, retention };
  });
};
