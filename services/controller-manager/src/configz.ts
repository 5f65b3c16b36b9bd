// The controller manager's /configz: the settings that have an effect, under the names of upstream's configuration.
import { formatDuration } from "@keelson/base";
import { leaderElectionConfigz } from "@keelson/control";
import type { ControllerManagerConfig } from "./config.ts";

export function controllerManagerConfigz(config: ControllerManagerConfig): object {
  const { autoscaling, nodes } = config;
  return {
    "kubecontrollermanager.config.k8s.io": {
      apiVersion: "kubecontrollermanager.config.k8s.io/v1alpha1",
      kind: "KubeControllerManagerConfiguration",
      Generic: { Controllers: config.controllers, LeaderElection: leaderElectionConfigz(config) },
      HPAController: {
        HorizontalPodAutoscalerSyncPeriod: formatDuration(autoscaling.syncPeriodMs),
        HorizontalPodAutoscalerDownscaleStabilizationWindow: formatDuration(autoscaling.downscaleStabilizationMs),
        HorizontalPodAutoscalerTolerance: autoscaling.tolerance,
        HorizontalPodAutoscalerCPUInitializationPeriod: formatDuration(autoscaling.cpuInitializationMs),
        HorizontalPodAutoscalerInitialReadinessDelay: formatDuration(autoscaling.initialReadinessMs),
      },
      NodeLifecycleController: {
        NodeMonitorGracePeriod: formatDuration(nodes.monitorGraceMs),
        NodeStartupGracePeriod: formatDuration(nodes.startupGraceMs),
        PodEvictionTimeout: formatDuration(config.podEvictionTimeoutMs),
      },
      CSRSigningController: { ClusterSigningDuration: formatDuration(config.signing.validMs) },
      SAController: { RootCAFile: config.rootCaFile ?? "" },
    },
  };
}
