// Writes that the API server makes for itself, outside any request.
import { formatTime, internalError, type KubeObject } from "@keelson/api";
import type { WriteCause } from "@keelson/etcd-client";
import { uuid } from "../ids.ts";
import type { ApiserverWorld } from "../world.ts";
import type { ModifyOptions, ObjectStore } from "./object-store.ts";

export type SystemWriteParts = {
  readonly objects: ObjectStore;
  readonly world: Pick<ApiserverWorld, "clock" | "entropy">;
};

export const systemCause = { actor: "system:apiserver", agent: "keelson-apiserver/bootstrap" } as const;

/** The cause for a write that does not go through the ObjectStore, which would add the time. */
export function systemCauseNow({ world }: SystemWriteParts): WriteCause {
  return { ...systemCause, at: world.clock.wallMs() };
}

/** Creates the object unless it exists. `auditId` is that of the request that needs it, if there is one. */
export async function ensure(
  parts: SystemWriteParts,
  key: string,
  object: KubeObject,
  auditId?: string,
): Promise<void> {
  if (parts.objects.cached(key) !== undefined) return;
  const { clock, entropy } = parts.world;
  const metadata = { ...object.metadata, uid: uuid(entropy.bytes(16)), creationTimestamp: formatTime(clock.wallMs()) };
  const cause = auditId === undefined ? systemCause : { ...systemCause, request: auditId };
  await parts.objects.create(key, { ...object, metadata }, { cause, dryRun: false });
}

/** The options of a change to an existing object; `what` names it in errors. */
export function systemWrite(what: string): ModifyOptions {
  return {
    cause: systemCause,
    dryRun: false,
    missing: () => internalError(`the ${what} was deleted`),
    exhausted: () => internalError(`the ${what} keeps being modified`),
  };
}

export function namespaceObject(name: string): KubeObject {
  return {
    apiVersion: "v1",
    kind: "Namespace",
    metadata: { name, labels: { "kubernetes.io/metadata.name": name } },
    spec: { finalizers: ["kubernetes"] },
    status: { phase: "Active" },
  };
}
