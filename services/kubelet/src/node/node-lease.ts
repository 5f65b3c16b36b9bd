// The node's heartbeat: a Lease in kube-node-lease, renewed at a quarter of its duration. The Node owns it, so it is
// garbage collected with the Node. It is renewed early when there is news for `loss-reports.ts` to give.
import { formatMicroTime, resources, type Lease, type Node, unreachableNodesAnnotation } from "@keelson/api";
import { AppError, messageOf, type Prng, withJitter } from "@keelson/base";
import type { Clock, Logger, Scope } from "@keelson/ports";
import type { ApiClient } from "@keelson/control";
import { untilStopped } from "@keelson/process";
import { apiRetryMinMs } from "../limits.ts";
import type { LossReports } from "./loss-reports.ts";

export type NodeLeaseOptions = {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly prng: Prng;
  readonly logger: Logger;
  readonly nodeName: string;
  readonly durationSeconds: number;
  /** Undefined until the node is registered. */
  readonly node: () => Node | undefined;
  /** Undefined on a node without a proxy that probes. */
  readonly reports?: LossReports | undefined;
};

const namespace = "kube-node-lease";
/** The interval between renewals while this node is suspected, or its Lease lacks its latest report. */
const newsPeriodMs = 1_000;

/** Renews until the scope stops. */
export async function keepNodeLease(options: NodeLeaseOptions, scope: Scope): Promise<void> {
  const { clock, durationSeconds, logger, prng, reports } = options;
  const periodMs = (durationSeconds * 1000) / 4;
  let lease: Lease | undefined;
  let wake = (): void => {};
  const hasNews = (): boolean =>
    reports?.isSuspected() === true ||
    reports?.unreachableNodes()?.join(",") !== lease?.metadata.annotations?.[unreachableNodesAnnotation];
  reports?.onChange(() => {
    if (hasNews()) wake();
  });
  while (!scope.stopped) {
    const startedMs = clock.monoMs();
    try {
      lease = await renew(options, lease);
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      logger.log("warn", "node lease not renewed", { reason: messageOf(error) });
      lease = undefined;
    }
    const dueMs = hasNews() ? Math.min(periodMs, newsPeriodMs) : periodMs;
    const restMs = lease === undefined ? withJitter(apiRetryMinMs * 5, prng) : dueMs - (clock.monoMs() - startedMs);
    const woken = Promise.withResolvers<void>();
    const timer = clock.after(Math.max(apiRetryMinMs, restMs), woken.resolve);
    wake = woken.resolve;
    await untilStopped(scope, woken.promise);
    timer.cancel();
  }
}

/** Returns the written Lease, or undefined if the renewal should be retried soon. */
async function renew(options: NodeLeaseOptions, known: Lease | undefined): Promise<Lease | undefined> {
  const { client, clock, nodeName } = options;
  const spec = {
    holderIdentity: nodeName,
    leaseDurationSeconds: options.durationSeconds,
    renewTime: formatMicroTime(clock.wallMs()),
  };
  const key = `${namespace}/${nodeName}`;
  const node = options.node();
  const owner =
    node === undefined ? [] : [{ apiVersion: "v1", kind: "Node", name: nodeName, uid: node.metadata?.uid ?? "" }];
  if (known !== undefined) {
    const updated = await client.update<Lease>(resources.leases, {
      ...known,
      metadata: withReport(known.metadata, options),
      spec: { ...known.spec, ...spec },
    });
    if (updated.ok) return updated.object;
  }
  const found = await client.get<Lease>(resources.leases, key);
  if (found.ok) {
    const owners = (found.object.metadata?.ownerReferences ?? []).length > 0 ? {} : { ownerReferences: owner };
    const updated = await client.update<Lease>(resources.leases, {
      ...found.object,
      metadata: withReport({ ...found.object.metadata, ...owners }, options),
      spec: { ...found.object.spec, ...spec },
    });
    return updated.ok ? updated.object : undefined;
  }
  if (found.status.code !== 404) throw new AppError("kubelet.lease-refused", found.status.message, { retryable: true });
  const created = await client.create<Lease>(resources.leases, {
    apiVersion: "coordination.k8s.io/v1",
    kind: "Lease",
    metadata: withReport({ name: nodeName, namespace, ownerReferences: owner }, options),
    spec,
  });
  if (!created.ok && created.status.code !== 409)
    throw new AppError("kubelet.lease-refused", created.status.message, { retryable: true });
  return created.ok ? created.object : undefined;
}

function withReport(metadata: Lease["metadata"], { reports }: NodeLeaseOptions): Lease["metadata"] {
  const names = reports?.unreachableNodes()?.join(",");
  const { [unreachableNodesAnnotation]: reported, ...others } = metadata.annotations ?? {};
  if (names === reported) return metadata;
  return {
    ...metadata,
    annotations: names === undefined ? others : { ...others, [unreachableNodesAnnotation]: names },
  };
}
