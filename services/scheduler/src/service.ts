// The scheduler service: keeps its cache current at all times, and schedules while it is the leader.
import { resources, type PodDisruptionBudget } from "@keelson/api";
import { createPrng, productVersion } from "@keelson/base";
import { createDecisionLog, createLeaderService, type LeaderService, type LeaderWorld } from "@keelson/control";
import { defaultProfile, SchedulingQueue, type SchedulingProfile } from "@keelson/scheduling";
import { ClusterFollower } from "./cluster-follower.ts";
import type { SchedulerConfig } from "./config.ts";
import { createSchedulerMetrics } from "./metrics.ts";
import { SchedulingLoop } from "./scheduling-loop.ts";

export type SchedulerWorld = LeaderWorld;
export type SchedulerService = LeaderService;

/** A scheduler that campaigns for leadership and schedules while it has it. */
export function createSchedulerService(world: SchedulerWorld, config: SchedulerConfig): SchedulerService {
  const { clock, telemetry } = world;
  return createLeaderService(world, config, `keelson-scheduler/${productVersion}`, (tools) => {
    const { client, informers, recorder: events, authority } = tools;
    const profile: SchedulingProfile = {
      ...defaultProfile,
      schedulerName: config.schedulerName,
      percentageOfNodesToScore: config.percentageOfNodesToScore,
    };
    const queue = new SchedulingQueue(new Map(profile.filters.map((plugin) => [plugin.name, plugin.helpedBy])));
    const follower = new ClusterFollower({
      informers,
      queue,
      clock,
      schedulerName: config.schedulerName,
      wake: () => loop.wake(),
    });
    informers.of<PodDisruptionBudget>(resources.poddisruptionbudgets);
    const loop = new SchedulingLoop({
      binder: { client, clock, events, component: config.schedulerName, authority },
      clock,
      telemetry,
      informers,
      follower,
      queue,
      profile,
      prng: createPrng(config.seed),
      decisions: createDecisionLog(),
      metrics: createSchedulerMetrics(telemetry.metrics, queue),
    });
    return (term) => loop.run(term);
  });
}
