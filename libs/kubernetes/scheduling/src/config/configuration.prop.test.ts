// Proves that no damaged configuration file makes the reader throw, and that an accepted one can schedule a pod.
import { createPrng } from "@keelson/base";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { randomNode, randomPod } from "../../test/random-cluster.ts";
import { ClusterCache } from "../cluster/cluster-cache.ts";
import { podInfo } from "../cluster/pod-info.ts";
import { schedulePod } from "../schedule.ts";
import { readSchedulerConfiguration } from "./configuration.ts";

const term = { matchExpressions: [{ key: "disk", operator: "In", values: ["ssd"] }] };
const shape = [0, 100].map((utilization) => ({ utilization, score: utilization / 10 }));
const args = {
  NodeResourcesFit: {
    scoringStrategy: {
      type: "RequestedToCapacityRatio",
      resources: [{ name: "cpu", weight: 2 }],
      requestedToCapacityRatio: { shape },
    },
  },
  NodeAffinity: {
    addedAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 1, preference: term }] },
  },
  PodTopologySpread: {
    defaultingType: "List",
    defaultConstraints: [{ maxSkew: 1, topologyKey: "rack", whenUnsatisfiable: "ScheduleAnyway" }],
  },
};
const valid = {
  apiVersion: "kubescheduler.config.k8s.io/v1",
  kind: "KubeSchedulerConfiguration",
  leaderElection: { leaseDuration: "15s" },
  profiles: [
    {
      plugins: { score: { enabled: [{ name: "ImageLocality", weight: 3 }], disabled: [{ name: "TaintToleration" }] } },
      pluginConfig: Object.entries(args).map(([name, value]) => ({ name, args: value })),
    },
  ],
  extenders: [{ urlPrefix: "https://extender/x", tlsConfig: { caData: "YQ==" }, managedResources: [{ name: "a/b" }] }],
};

test("a file with any one value replaced is rejected, or works", async () => {
  expect(readSchedulerConfiguration(valid)).toMatchObject({ ok: true, warnings: [] });
  await fc.assert(
    fc.property(fc.nat(70), fc.jsonValue({ maxDepth: 2 }), (position, replacement) => {
      let seen = 0;
      const damaged = JSON.stringify(valid, (_, value: unknown) => (seen++ === position ? replacement : value));
      const result = readSchedulerConfiguration(JSON.parse(damaged));
      expect(result.ok || result.problems.length > 0).toBe(true);
      const [view, prng] = [new ClusterCache(), createPrng(position)];
      for (const name of ["a", "b", "c"]) view.setNode(randomNode(prng, name));
      for (const profile of result.ok ? result.configuration.profiles : []) {
        const decision = schedulePod({ view, prng, profile, pod: podInfo(randomPod(prng, "p", ["a"])) });
        expect(decision.kind === "unschedulable" || Number.isFinite(decision.score)).toBe(true);
      }
    }),
    { numRuns: 300 },
  );
});
