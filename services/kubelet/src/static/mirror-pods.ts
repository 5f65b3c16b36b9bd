// Keeps one mirror pod in the API for each static pod: creates missing ones, replaces outdated ones and deletes
// orphaned ones.
import { isMirrorPod, isTerminating, keyOf, type Pod, resources } from "@keelson/api";
import { AppError } from "@keelson/base";
import { mirrorOf, mirrors } from "@keelson/pods";
import type { Logger } from "@keelson/ports";
import type { ApiClient } from "@keelson/control";

export type MirrorPodsOptions = {
  readonly client: ApiClient;
  readonly logger: Logger;
  readonly node: () => { readonly name: string; readonly uid: string } | undefined;
  /** The node's pods as the API has them. */
  readonly known: () => readonly Pod[];
};

/** One sync pass; failures are retried in the next. */
export async function syncMirrorPods(options: MirrorPodsOptions, pods: readonly Pod[]): Promise<void> {
  const shown = options.known().filter(isMirrorPod);
  for (const mirror of shown) {
    const pod = pods.find((item) => keyOf(item) === keyOf(mirror));
    const isRight = pod !== undefined && mirrors(mirror, pod) && !isTerminating(mirror);
    if (!isRight) await attempt(options, mirror, () => remove(options.client, mirror));
  }
  for (const pod of pods) {
    if (shown.some((mirror) => keyOf(mirror) === keyOf(pod))) continue;
    await attempt(options, pod, () => options.client.create(resources.pods, mirrorOf(pod, options.node())));
  }
}

function remove(client: ApiClient, mirror: Pod): ReturnType<ApiClient["delete"]> {
  const uid = mirror.metadata?.uid;
  return client.delete(resources.pods, keyOf(mirror), { gracePeriodSeconds: 0, ...(uid === undefined ? {} : { uid }) });
}

type Outcome = { readonly ok: boolean; readonly status?: { readonly code: number; readonly message: string } };

async function attempt({ logger }: MirrorPodsOptions, pod: Pod, step: () => Promise<Outcome>): Promise<void> {
  try {
    const { ok, status } = await step();
    if (!ok && status?.code !== 404 && status?.code !== 409)
      logger.log("warn", "mirror pod write was rejected", { pod: keyOf(pod), reason: status?.message });
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    // The static pod runs regardless; its mirror pod is created once the API is reachable.
    logger.log("debug", "failed to write mirror pod", { pod: keyOf(pod), reason: error.message });
  }
}
