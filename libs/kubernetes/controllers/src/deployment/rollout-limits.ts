// Resolves maxSurge and maxUnavailable. Surge rounds up and unavailability rounds down. If both are zero no rollout
// could progress, so one pod may then be unavailable.
import { scaledValue, type Deployment } from "@keelson/api";

const defaultRolloutLimit = "25%";

export function isRolling(deployment: Deployment): boolean {
  return (deployment.spec?.strategy?.type ?? "RollingUpdate") === "RollingUpdate";
}

export function wantedReplicas(deployment: Deployment): number {
  return deployment.spec?.replicas ?? 1;
}

/** Pods allowed above the desired count. */
export function maxSurge(deployment: Deployment): number {
  return isRolling(deployment) ? rolloutLimits(deployment).surge : 0;
}

/** Pods allowed to be unavailable. */
export function maxUnavailable(deployment: Deployment): number {
  const replicas = wantedReplicas(deployment);
  if (!isRolling(deployment) || replicas === 0) return 0;
  return Math.min(rolloutLimits(deployment).unavailable, replicas);
}

function rolloutLimits(deployment: Deployment): { readonly surge: number; readonly unavailable: number } {
  const replicas = wantedReplicas(deployment);
  const rolling = deployment.spec?.strategy?.rollingUpdate;
  const surge = scaledValue(rolling?.maxSurge ?? defaultRolloutLimit, replicas, "up") ?? 0;
  const unavailable = scaledValue(rolling?.maxUnavailable ?? defaultRolloutLimit, replicas, "down") ?? 0;
  return { surge, unavailable: surge === 0 && unavailable === 0 ? 1 : unavailable };
}
