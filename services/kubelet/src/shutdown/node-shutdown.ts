// Graceful node shutdown. When the kubelet is told to stop, it asks systemd why. If the whole host is stopping, it first
// stops the pods, by priority; otherwise they go on running. Unlike upstream's inhibitor lock, this needs no logind, and
// holds for every way to shut down that stops the units in order. A node of a local cluster has a file instead of systemd.
// Its pods do not fail, because `keelson up` resumes the cluster as it was.
import { AppError } from "@keelson/base";
import {
  isTerminalPhase,
  shutdownGroups,
  shutdownRejection,
  shutdownVerdict,
  type ShutdownPeriod,
} from "@keelson/pods";
import type { Clock, Disk, Logger, Programs, Scope } from "@keelson/ports";
import { shutdownCleanupMs, shutdownPollMs, systemStateTimeoutMs } from "../limits.ts";
import type { PodManager } from "../pods/pod-manager.ts";

export type NodeShutdownWorld = {
  readonly clock: Clock;
  readonly disk: Pick<Disk, "exists">;
  readonly logger: Logger;
  readonly programs: Programs;
  readonly scope: Pick<Scope, "sleep" | "stopped">;
  readonly periods: readonly ShutdownPeriod[];
  /** If this is set, its existence says that the node is stopping. */
  readonly shutdownFile?: string | undefined;
  readonly manager: Pick<PodManager, "pods" | "evict" | "rejectNewPods" | "hasStopped" | "isCleanedUp">;
  /** Called before the first pod is stopped. */
  readonly onShutdown: () => void;
};

/** The longest time that `stopPodsIfHostStops` takes. */
export function shutdownLimitMs(periods: readonly ShutdownPeriod[]): number {
  if (periods.length === 0) return 0;
  return periods.reduce((sum, { seconds }) => sum + seconds * 1000, systemStateTimeoutMs + shutdownCleanupMs);
}

export async function stopPodsIfHostStops(world: NodeShutdownWorld): Promise<void> {
  const { logger, manager, periods } = world;
  if (periods.length === 0 || !(await isHostStopping(world))) return;
  const isUntilRestart = Boolean(world.shutdownFile);
  manager.rejectNewPods({ ...shutdownRejection, isUntilRestart });
  world.onShutdown();
  const active = manager.pods().filter(({ status }) => !isTerminalPhase(status?.phase));
  const uids: string[] = [];
  for (const { pods, seconds } of shutdownGroups(active, periods)) {
    logger.log("info", "the host is shutting down: stopping pods", { pods: pods.length, seconds });
    const group = pods.map(({ metadata }) => metadata?.uid ?? "");
    for (const uid of group) manager.evict(uid, { ...shutdownVerdict(seconds), isUntilRestart });
    if (!(await waitUntil(world, () => group.every((uid) => manager.hasStopped(uid)), seconds * 1000)))
      logger.log("warn", "pods did not stop within their shutdown grace period", { seconds });
    uids.push(...group);
  }
  // Pods that run again keep their volumes.
  if (!isUntilRestart) await waitUntil(world, () => uids.every((uid) => manager.isCleanedUp(uid)), shutdownCleanupMs);
}

async function isHostStopping({ disk, logger, programs, shutdownFile }: NodeShutdownWorld): Promise<boolean> {
  if (shutdownFile) return disk.exists(shutdownFile);
  try {
    const { stdout } = await programs.run("systemctl", ["is-system-running"], { timeoutMs: systemStateTimeoutMs });
    return stdout.trim() === "stopping";
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    logger.log("warn", "cannot ask systemd whether the host is shutting down", { reason: error.message });
    return false;
  }
}

async function waitUntil(
  { clock, scope }: NodeShutdownWorld,
  isDone: () => boolean,
  limitMs: number,
): Promise<boolean> {
  const untilMs = clock.monoMs() + limitMs;
  while (!scope.stopped && !isDone() && clock.monoMs() < untilMs) await scope.sleep(shutdownPollMs);
  return isDone();
}
