// Pauses the active scheduler or controller manager past its Lease, so that for a moment two consider themselves leader.
import { AppError } from "@keelson/base";
import { defaultLeadershipTerms } from "@keelson/control";
import { becomes } from "../becomes.ts";
import type { ClusterStage } from "../contract.ts";

type ElectedKind = "scheduler" | "controller-manager";
type LeaseSpec = { readonly holderIdentity: string; readonly leaseDurationSeconds: number };

const pauseMs = 5_000;
/** A holder writes this duration while its standbys get heartbeats, which expire after the configured duration. */
const heartbeatLeaseSeconds = 30;
const shrinkLimitMs = 120_000;

/** The time for the Lease to expire, and for the standby to start its work. */
export const takeoverObjectiveMs: number = defaultLeadershipTerms.leaseDurationMs + 1_000;

export async function pauseLeader(stage: ClusterStage, kind: ElectedKind): Promise<void> {
  // The slow responses of a cluster that has just started extend the Lease, which would then outlast the pause.
  const usesHeartbeats = async (): Promise<boolean> =>
    (await readLease(stage, kind)).leaseDurationSeconds === heartbeatLeaseSeconds;
  if (!(await becomes(usesHeartbeats, shrinkLimitMs)))
    throw new AppError("chaos.not-ready", `the Lease of the ${kind} is still extended after ${shrinkLimitMs} ms`);
  const { holderIdentity } = await readLease(stage, kind);
  const active = await stage.cluster.leader(kind);
  await stage.fault(`SIGSTOP ${active} (active)`, () => stage.cluster.pause(active));
  await stage.sleep(pauseMs);
  if ((await readLease(stage, kind)).holderIdentity === holderIdentity)
    stage.violation("leader election", `${active} still holds its Lease after a pause of ${pauseMs} ms`);
  await stage.heal(`SIGCONT ${active}`, () => stage.cluster.resume(active));
  await stage.sleep(1_500);
  await stage.cluster.ready();
}

async function readLease({ api }: ClusterStage, kind: ElectedKind): Promise<LeaseSpec> {
  const path = `/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/kube-${kind}`;
  const { status, body } = await api.call(0, { method: "GET", path, timeoutMs: 5_000 });
  if (status !== 200) throw new AppError("chaos.not-ready", `GET ${path} returned ${status}`);
  return (body as { readonly spec: LeaseSpec }).spec;
}
