// `POST erasures` erases the past of an object and of what it owns, and with `revision` it says which places have not
// finished. The store's members, the event log and the machines do their parts by themselves, also after an outage.
import { type JsonObject, type KubeObject, modifiedConflict, notFound } from "@keelson/api";
import { AppError } from "@keelson/base";
import { displayName, keyOfRef, type ObjectRef } from "@keelson/history";
import { type ErasureResult, withoutEarlierValues } from "@keelson/history/erasure";
import { removalOf } from "@keelson/wire";
import { causeOf } from "../../request/request-context.ts";
import type { KubeletsParts } from "../../usage/from-kubelets.ts";
import type { ApiserverWorld } from "../../world.ts";
import type { HistoryRequest } from "../history-request.ts";
import { historyClientOf } from "../past-store.ts";
import { pendingRemovals } from "./backups.ts";
import { logErasureShare } from "./limits.ts";
import { planErasure } from "./plan.ts";
import { eraseNodeLogs, eraseStoredLogs } from "./pod-logs.ts";

export type ErasureParts = KubeletsParts & { readonly world: Pick<ApiserverWorld, "logStores"> };

/** With `dryRun`, it only returns the plan. */
export async function erase(request: HistoryRequest, parts: ErasureParts): Promise<object> {
  const { store, context, objects } = request;
  const asked = request.number("revision");
  if (asked !== undefined) return pendingPlaces(request, asked);
  const { clock } = parts.world;
  const endMs = clock.monoMs() + logErasureShare * context.settings.timeoutMs;
  const isLate = (): boolean => clock.monoMs() >= endMs;
  const logStores = parts.world.logStores?.() ?? [];
  const { plan, erasures, existing, podsOnNodes, logs } = await planErasure(request, logStores);
  if (request.flag("dryRun")) return plan;

  for (const ref of existing) await cleanLastApplied(request, ref);
  const all = [...erasures, ...plan.safetyCopies.map(removalOf)];
  const revision = await historyClientOf(store).erase(all, causeOf(context));
  // The log stores come last, so that no node can send them a line again.
  const onNodes = await eraseNodeLogs({ ...parts, objects }, podsOnNodes, isLate);
  const inStores = logs === undefined ? [] : await eraseStoredLogs(logStores, logs, isLate);
  return { ...plan, revision, pendingLogs: [...onNodes, ...inStores] } satisfies ErasureResult;
}

/** It changes nothing, but is a POST so that only those who may erase learn of members and their files. */
async function pendingPlaces(request: HistoryRequest, revision: number): Promise<object> {
  const inStore = await historyClientOf(request.store).pendingErasure(revision);
  return { pending: [...inStore, ...(await pendingRemovals(request, revision))] };
}

/** The version that this replaces is then an earlier one, and is erased with the others. */
async function cleanLastApplied({ objects, context }: HistoryRequest, ref: ObjectRef): Promise<void> {
  const options = {
    cause: { ...causeOf(context), why: "removes erased values from kubectl's annotation" },
    dryRun: false,
    progress: context.progress,
    missing: () => notFound(ref, ref.name),
    exhausted: () => modifiedConflict(ref, ref.name),
  };
  const result = await objects.modify(keyOfRef(ref), options, ({ object }) => {
    const cleaned = withoutEarlierValues(ref, object as JsonObject);
    return cleaned === undefined ? { kind: "keep" } : { kind: "write", object: cleaned as KubeObject };
  });
  if (result.ok || result.status.code === 404) return;
  throw new AppError("history.exists", `${displayName(ref)} keeps being modified, and nothing was erased: try again`);
}
