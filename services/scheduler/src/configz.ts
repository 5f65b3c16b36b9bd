// The scheduler's /configz: its effective profiles and leader election, as a KubeSchedulerConfiguration. It leaves out
// the arguments of plug-ins, and the extenders, whose settings can hold credentials.
import { leaderElectionConfigz } from "@keelson/control";
import { defaultProfile } from "@keelson/scheduling";
import type { SchedulerConfig } from "./config.ts";

export function schedulerConfigz(config: SchedulerConfig): object {
  const { file, schedulerName, percentageOfNodesToScore } = config;
  const only = (enabled: readonly object[]): object => ({ enabled, disabled: [{ name: "*" }] });
  const profiles = file?.profiles ?? [{ ...defaultProfile, schedulerName, percentageOfNodesToScore }];
  return {
    componentconfig: {
      apiVersion: "kubescheduler.config.k8s.io/v1",
      kind: "KubeSchedulerConfiguration",
      leaderElection: leaderElectionConfigz(config),
      clientConnection: { kubeconfig: config.kubeconfigFile },
      profiles: profiles.map((profile) => ({
        schedulerName: profile.schedulerName,
        percentageOfNodesToScore: profile.percentageOfNodesToScore,
        plugins: {
          filter: only(profile.filters.map(({ name }) => ({ name }))),
          score: only(profile.scores.map(({ name, weight }) => ({ name, weight }))),
          postFilter: only(profile.preempts === false ? [] : [{ name: "DefaultPreemption" }]),
        },
      })),
    },
  };
}
