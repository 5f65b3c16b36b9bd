// The scheduler service: keeps its cache current at all times, and schedules while it is the leader.
import { resources, type PodDisruptionBudget } from "@keelson/api";
import { createPrng, productVersion } from "@keelson/base";
import {
  createDecisionLog,
  createLeaderService,
  type LeaderService,
  type LeaderTools,
  type LeaderWorld,
  reportInformerRevisions,
} from "@keelson/control";
import type { Scope } from "@keelson/ports";
import { defaultProfile, type PodInfo, type SchedulingProfile, SchedulingQueue } from "@keelson/scheduling";
import { schedulerNameOf } from "./binder.ts";
import { ClusterFollower, type ClusterFollowerOptions } from "./cluster-follower.ts";
import type { SchedulerConfig } from "./config.ts";
import { Descheduler } from "./descheduler.ts";
import { Extender } from "./extender.ts";
import { createSchedulerMetrics } from "./metrics.ts";
import { rebalanceAfterNodeLoss } from "./rebalance.ts";
import { SchedulingLoop } from "./scheduling-loop.ts";

export type SchedulerWorld = LeaderWorld;
export type SchedulerService = LeaderService;
type SchedulerTools = Omit<LeaderTools, "prng"> & Pick<ClusterFollowerOptions, "followPods">;

/** A scheduler that campaigns for leadership and schedules while it has it. */
export function createSchedulerService(world: SchedulerWorld, config: SchedulerConfig): SchedulerService {
  const userAgent = `keelson-scheduler/${productVersion}`;
  return createLeaderService(world, config, userAgent, (tools) => prepareScheduler(world, config, tools));
}

/** Declares the informers, and returns the leader's work. */
export function prepareScheduler(
  world: Pick<SchedulerWorld, "clock" | "httpClient" | "scope" | "telemetry">,
  config: SchedulerConfig,
  { client, informers, recorder: events, authority, followPods }: SchedulerTools,
): (term: Scope) => Promise<void> {
  const { clock, telemetry } = world;
  const { schedulerName, percentageOfNodesToScore, file } = config;
  const profiles = file?.profiles ?? [{ ...defaultProfile, schedulerName, percentageOfNodesToScore }];
  const extenders = (file?.extenders ?? []).map((options) => new Extender(options, world));
  for (const extender of extenders) world.scope.onStop(() => extender.close());
  const hints = new Map(defaultProfile.filters.map((plugin) => [plugin.name, plugin.helpedBy]));
  const queue = new SchedulingQueue(hints, file?.backoff);
  const schedulerNames = profiles.map((profile) => profile.schedulerName);
  const follower = new ClusterFollower({
    informers,
    queue,
    clock,
    schedulerNames,
    followPods,
    wake: () => loop.wake(),
  });
  informers.of<PodDisruptionBudget>(resources.poddisruptionbudgets);
  world.scope.onStop(reportInformerRevisions(telemetry.metrics, informers, "kube-scheduler"));
  const [binder, prng] = [{ client, clock, events, authority }, createPrng(config.seed)];
  const loop = new SchedulingLoop({
    binder,
    clock,
    telemetry,
    informers,
    follower,
    queue,
    profiles,
    extenders,
    prng,
    decisions: createDecisionLog(),
    metrics: createSchedulerMetrics(telemetry.metrics, queue),
  });
  const profileOf = (pod: PodInfo): SchedulingProfile | undefined =>
    extenders.some((extender) => extender.isInterestedIn(pod))
      ? undefined
      : profiles[schedulerNames.indexOf(schedulerNameOf(pod.pod))];
  const { cache } = follower;
  const evictor = { ...binder, cache, informers, telemetry, prng: createPrng(`${config.seed} descheduler`), profileOf };
  const { descheduler: periodic, rebalancesAfterNodeLoss = false } = config;
  const descheduler = periodic && new Descheduler(evictor, periodic);
  return (term) => {
    if (periodic && descheduler) term.run("descheduler", (scope) => descheduler.run(scope, periodic.intervalMs));
    else if (rebalancesAfterNodeLoss) term.run("rebalance", (scope) => rebalanceAfterNodeLoss(evictor, scope));
    return loop.run(term);
  };
}
