// The control plane now: the store's members, the API servers, the leaders of the other components, certificates,
// and the problems that machines report.
import { listAt, type Node, textAt } from "@keelson/api";
import { hasStatus } from "@keelson/control";
import type { MemberStatus } from "@keelson/etcd-client";
import type { Retention } from "@keelson/history";
import { clusterStatusOf } from "@keelson/machine/cluster-status";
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

/** The machine wrote the texts. */
export type MachineProblem = {
  readonly machine: string;
  readonly check: string;
  readonly message: string;
  readonly remedy: string;
};

export type ControlPlane = Status & {
  readonly apiServers: readonly string[];
  readonly leaders: readonly Leader[];
  readonly problems: readonly MachineProblem[];
  /** Undefined until the API server has said it. */
  readonly retention: Retention | undefined;
};

const pollMs = 400;
/** The list of Nodes can be large. */
const pollsPerNodeList = 25;

export const controlPlane: Operation<object, ControlPlane> = (context) => {
  const { api } = context.user;
  let objects: Omit<ControlPlane, keyof Status | "problems" | "retention"> = { apiServers: [], leaders: [] };
  let problems: readonly MachineProblem[] = [];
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
  // From the API server's cache, which needs no quorum.
  const readProblems = async (): Promise<void> => {
    problems = problemsOf(
      listAt(await orElse(api.get("/api/v1/nodes?resourceVersion=0"), {}), "items") as readonly Node[],
    );
  };
  const readRetention = async (): Promise<void> => {
    // 503: the store keeps no history.
    const asked = orElse(api.history.get<Retention>("retention"), undefined);
    retention = await asked.catch((error: unknown) => (hasStatus(error, 503) ? undefined : Promise.reject(error)));
  };
  const warn = (error: unknown): void => (isTransient(error) ? undefined : context.warn(error));
  return poll(context, { at: undefined, intervalMs: pollMs }, async () => {
    if (polls++ % pollsPerNodeList === 0) void Promise.all([readProblems(), readRetention()]).catch(warn);
    reading ??= readObjects()
      .catch(warn)
      .finally(() => (reading = undefined));
    return { ...((await api.get("/controlplane")) as Status), ...objects, problems, retention };
  });
};

function problemsOf(nodes: readonly Node[]): readonly MachineProblem[] {
  const { machines } = clusterStatusOf({ server: "", nodes, unreachable: new Set(), hasQuorum: true });
  return machines.flatMap(({ name, report, problems = [] }) =>
    problems.map((problem) => ({ machine: report === "current" ? name : `${name} (last report)`, ...problem })),
  );
}
