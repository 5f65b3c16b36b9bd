// Tests the HorizontalPodAutoscaler: which metric it scales by, how far and how fast, and what it reports when metrics
// are unavailable.
import {
  type ApiAnswer,
  type HorizontalPodAutoscaler,
  type MetricSpec,
  type ObjectLike,
  type Plan,
  type Pod,
} from "@keelson/api";
import { expect, it } from "vitest";
import { contextAt, noon, tableView } from "../../test/table-view.ts";
import { horizontalPodAutoscaler } from "./controller.ts";

const controller = horizontalPodAutoscaler({
  syncPeriodMs: 15_000,
  downscaleStabilizationMs: 300_000,
  tolerance: 0.1,
  cpuInitializationMs: 300_000,
  initialReadinessMs: 30_000,
});

const autoscaler = (spec: object = {}, name = "web"): HorizontalPodAutoscaler => ({
  apiVersion: "autoscaling/v2",
  kind: "HorizontalPodAutoscaler",
  metadata: { name, namespace: "a", uid: name },
  spec: { scaleTargetRef: { apiVersion: "apps/v1", kind: "Deployment", name: "web" }, maxReplicas: 10, ...spec },
});

const pod = (name: string, more: object = {}): Pod => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name, namespace: "a", labels: { app: "web" } },
  spec: { containers: [{ name: "c", image: "i", resources: { requests: { cpu: "100m", memory: "100Mi" } } }] },
  status: {
    phase: "Running",
    startTime: "2026-01-01T10:00:00Z",
    conditions: [{ type: "Ready", status: "True", lastTransitionTime: "2026-01-01T10:00:05Z" }],
    ...more,
  },
});
const pods = (count: number): readonly Pod[] => Array.from({ length: count }, (_, at) => pod(`p${at}`));

type Api = Readonly<Record<string, unknown>>;
const scaleOf = (replicas: number): Api => ({
  "/apis/apps/v1/namespaces/a/deployments/web/scale": {
    apiVersion: "autoscaling/v1",
    kind: "Scale",
    metadata: { name: "web", namespace: "a", resourceVersion: "7" },
    spec: { replicas },
    status: { replicas, selector: "app=web" },
  },
});
const usage = (cpu: readonly string[]): Api => ({
  "/apis/metrics.k8s.io/v1beta1/namespaces/a/pods?labelSelector=app%3Dweb": {
    items: cpu.map((amount, at) => ({
      metadata: { name: `p${at}` },
      timestamp: "2026-01-01T11:59:55Z",
      window: "10s",
      containers: [{ name: "c", usage: { cpu: amount, memory: "50Mi" } }],
    })),
  },
});

type Run = { readonly memory?: unknown; readonly atMs?: number; readonly failure?: unknown };

/** Serves the plan's live reads, as the reconcile loop does. */
function run(objects: readonly ObjectLike[], api: Api, { memory, atMs = noon, failure }: Run = {}): Plan {
  const answers = new Map<string, ApiAnswer>();
  for (let round = 0; round < 10; round++) {
    const context = contextAt(atMs, { answers, memory, failure: failure as never });
    const plan = controller.plan(tableView(objects), "a/web", context);
    if (plan.asks === undefined) return plan;
    for (const path of plan.asks) {
      const object = api[path];
      const missing = { ok: false, code: 404, message: "the server could not find the requested resource" } as const;
      answers.set(path, object === undefined ? missing : { ok: true, object });
    }
  }
  throw new Error("it never stops asking");
}

const statusOf = (plan: Plan): HorizontalPodAutoscaler["status"] => {
  const write = plan.status ?? plan.steps[1]?.[0];
  return write?.verb === "update" ? (write.object as HorizontalPodAutoscaler).status : undefined;
};
const replicasOf = (plan: Plan): number | undefined => {
  const write = plan.steps[0]?.[0];
  const scale = write?.verb === "update" ? (write.object as { readonly spec?: { readonly replicas: number } }) : {};
  return write?.verb === "update" && write.subresource === "scale" ? scale.spec?.replicas : undefined;
};
const conditionOf = (plan: Plan, type: string): unknown =>
  statusOf(plan)?.conditions?.find((condition) => condition.type === type);

it("scales by the average CPU of the pods, and says by what", () => {
  const metrics = [
    { type: "Resource", resource: { name: "cpu", target: { type: "Utilization", averageUtilization: 50 } } },
  ];
  const plan = run([autoscaler({ metrics }), ...pods(2)], { ...scaleOf(2), ...usage(["90m", "110m"]) });
  expect(replicasOf(plan)).toBe(4);
  expect(plan.wakeAtMs).toBe(noon + 15_000);
  const message = "New size: 4; reason: cpu resource utilization (percentage of request) above target";
  expect(plan.steps[0]?.[0]?.event).toMatchObject({ reason: "SuccessfulRescale", message });
  expect(statusOf(plan)).toMatchObject({
    currentReplicas: 2,
    desiredReplicas: 4,
    lastScaleTime: "2026-01-01T12:00:00Z",
    currentMetrics: [
      { type: "Resource", resource: { name: "cpu", current: { averageUtilization: 100, averageValue: "100m" } } },
    ],
  });
  expect(conditionOf(plan, "AbleToScale")).toMatchObject({ status: "True", reason: "SucceededRescale" });
  expect(conditionOf(plan, "ScalingActive")).toMatchObject({ status: "True", reason: "ValidMetricFound" });
});

it("leaves small differences alone, and pods that just start out of the reckoning", () => {
  const near = run([autoscaler(), ...pods(2)], { ...scaleOf(2), ...usage(["85m", "85m"]) });
  expect(replicasOf(near)).toBeUndefined();
  expect(statusOf(near)).toMatchObject({ currentReplicas: 2, desiredReplicas: 2 });
  const starting = pod("p1", {
    startTime: "2026-01-01T11:59:00Z",
    conditions: [{ type: "Ready", status: "False", lastTransitionTime: "2026-01-01T11:59:00Z" }],
  });
  const busy = run([autoscaler(), pod("p0"), starting], { ...scaleOf(2), ...usage(["85m", "900m"]) });
  expect(replicasOf(busy)).toBeUndefined();
});

it("takes an unmeasured pod for idle before it adds pods, and for busy before it removes some", () => {
  const up = run([autoscaler(), ...pods(3)], { ...scaleOf(3), ...usage(["160m", "160m"]) });
  expect(replicasOf(up)).toBe(4);
  const memory = { recommendations: [], events: [] };
  const down = run([autoscaler(), ...pods(3)], { ...scaleOf(3), ...usage(["10m", "10m"]) }, { memory });
  expect(replicasOf(down)).toBe(2);
});

it("keeps both bounds while nothing can be measured", () => {
  expect(replicasOf(run([autoscaler({ maxReplicas: 3 })], scaleOf(5)))).toBe(3);
  const low = run([autoscaler({ minReplicas: 2 })], scaleOf(1));
  expect(replicasOf(low)).toBe(2);
  const message = "New size: 2; reason: Current number of replicas below Spec.MinReplicas";
  expect(low.steps[0]?.[0]?.event?.message).toBe(message);
  const off = run([autoscaler()], scaleOf(0));
  expect(replicasOf(off)).toBeUndefined();
  expect(conditionOf(off, "ScalingActive")).toMatchObject({ status: "False", reason: "ScalingDisabled" });
});

it("says what it lacks in upstream's words, and changes nothing", () => {
  const noMetrics = run([autoscaler(), ...pods(1)], scaleOf(1));
  const problem =
    "failed to get cpu utilization: unable to get metrics for resource cpu: unable to fetch metrics from resource metrics " +
    "API: the server could not find the requested resource";
  expect(conditionOf(noMetrics, "ScalingActive")).toMatchObject({
    status: "False",
    reason: "FailedGetResourceMetric",
    message: `the HPA was unable to compute the replica count: ${problem}`,
  });
  expect(noMetrics.events).toMatchObject([
    { reason: "FailedGetResourceMetric", message: problem },
    {
      reason: "FailedComputeMetricsReplicas",
      message: `invalid metrics (1 invalid out of 1), first error is: failed to get cpu resource metric value: ${problem}`,
    },
  ]);
  const noTarget = run([autoscaler()], {});
  expect(conditionOf(noTarget, "AbleToScale")).toMatchObject({ status: "False", reason: "FailedGetScale" });
  const unknown = { scaleTargetRef: { apiVersion: "example.com/v1", kind: "Shop", name: "web" } };
  expect(run([autoscaler(unknown)], {}).events).toMatchObject([
    { reason: "FailedGetScale", message: 'no matches for kind "Shop" in group "example.com"' },
  ]);
  const noRequest = pod("p0", {});
  const bare = { ...noRequest, spec: { containers: [{ name: "c", image: "i" }] } };
  expect(run([autoscaler(), bare], { ...scaleOf(1), ...usage(["1m"]) }).events?.[0]?.message).toBe(
    "failed to get cpu utilization: missing request for cpu in container c of Pod p0",
  );
  const both = run([autoscaler(), autoscaler({}, "twin"), ...pods(1)], { ...scaleOf(1), ...usage(["1m"]) });
  expect(conditionOf(both, "ScalingActive")).toMatchObject({
    reason: "AmbiguousSelector",
    message: "pods by selector app=web are controlled by multiple HPAs: [a/twin a/web]",
  });
});

it("takes pods away only when nothing called for them during the window", () => {
  const objects = [autoscaler(), ...pods(4)];
  const api = { ...scaleOf(4), ...usage(["10m", "10m", "10m", "10m"]) };
  const first = run(objects, api);
  expect(replicasOf(first)).toBeUndefined();
  expect(conditionOf(first, "AbleToScale")).toMatchObject({ reason: "ScaleDownStabilized" });
  const soon = run(objects, api, { memory: first.memory, atMs: noon + 290_000 });
  expect(replicasOf(soon)).toBeUndefined();
  const later = run(objects, api, { memory: soon.memory, atMs: noon + 301_000 });
  expect(replicasOf(later)).toBe(1);
});

it("grows no faster than its policies allow in their period", () => {
  const behavior = {
    scaleUp: {
      stabilizationWindowSeconds: 0,
      selectPolicy: "Max",
      policies: [{ type: "Pods", value: 2, periodSeconds: 60 }],
    },
  };
  const busy = { ...scaleOf(2), ...usage(["900m", "900m"]) };
  const first = run([autoscaler({ behavior }), ...pods(2)], busy);
  expect(replicasOf(first)).toBe(4);
  expect(conditionOf(first, "ScalingLimited")).toMatchObject({ status: "True", reason: "ScaleUpLimit" });
  const four = { ...scaleOf(4), ...usage(["900m", "900m", "900m", "900m"]) };
  const objects = [autoscaler({ behavior }), ...pods(4)];
  expect(replicasOf(run(objects, four, { memory: first.memory, atMs: noon + 30_000 }))).toBeUndefined();
  expect(replicasOf(run(objects, four, { memory: first.memory, atMs: noon + 61_000 }))).toBe(6);
});

it("scales by metrics of pods, of other objects and from outside, by the one that asks for most", () => {
  const metrics: readonly MetricSpec[] = [
    { type: "Pods", pods: { metric: { name: "rps" }, target: { type: "AverageValue", averageValue: "10" } } },
    {
      type: "Object",
      object: {
        describedObject: { apiVersion: "networking.k8s.io/v1", kind: "Ingress", name: "main" },
        metric: { name: "hits" },
        target: { type: "Value", value: "100" },
      },
    },
    {
      type: "External",
      external: {
        metric: { name: "queue", selector: { matchLabels: { topic: "mail" } } },
        target: { type: "AverageValue", averageValue: "30" },
      },
    },
  ];
  const custom = "/apis/custom.metrics.k8s.io/v1beta2/namespaces/a";
  const adapter = {
    "/apis/custom.metrics.k8s.io": { versions: [{ version: "v1beta1" }, { version: "v1beta2" }] },
    [`${custom}/pods/*/rps?labelSelector=app%3Dweb`]: {
      items: [0, 1].map((at) => ({ describedObject: { kind: "Pod", name: `p${at}` }, value: "15" })),
    },
    [`${custom}/ingresses.networking.k8s.io/main/hits`]: { items: [{ value: "200" }] },
    "/apis/external.metrics.k8s.io/v1beta1/namespaces/a/queue?labelSelector=topic%3Dmail": {
      items: [{ value: "100" }, { value: "80500m" }],
    },
  };
  const plan = run([autoscaler({ metrics }), ...pods(2)], { ...scaleOf(2), ...adapter });
  expect(replicasOf(plan)).toBe(4); // 7 are desired; without policies the count at most doubles
  expect(statusOf(plan)?.currentMetrics).toMatchObject([
    { type: "Pods", pods: { current: { averageValue: "15" } } },
    { type: "Object", object: { current: { value: "200" } } },
    { type: "External", external: { current: { averageValue: "90250m" } } },
  ]);
  expect(conditionOf(plan, "ScalingActive")).toMatchObject({
    message:
      "the HPA was able to successfully calculate a replica count from external metric queue(&LabelSelector{" +
      "MatchLabels:map[string]string{topic: mail,},MatchExpressions:[]LabelSelectorRequirement{},})",
  });
  const partly = run([autoscaler({ metrics }), ...pods(2)], {
    ...scaleOf(2),
    ...{ ...adapter, "/apis/custom.metrics.k8s.io": undefined },
  });
  expect(replicasOf(partly)).toBe(4);
  expect(partly.events?.[0]?.message).toBe(
    "unable to get metric rps: unable to fetch metrics from custom metrics API: no custom metrics API " +
      "(custom.metrics.k8s.io) registered",
  );
});

it("after a refused rescale it says so and waits for the next look", () => {
  const failure = { action: { verb: "update", subresource: "scale" }, code: 403, message: "quota" };
  const plan = run([autoscaler()], scaleOf(50), { failure });
  expect(plan.steps).toEqual([]);
  expect(conditionOf(plan, "AbleToScale")).toMatchObject({
    status: "False",
    reason: "FailedUpdateScale",
    message: "the HPA controller was unable to update the target scale: quota",
  });
});

it("says which generation its status and each condition describe", () => {
  const changed = { ...autoscaler(), metadata: { ...autoscaler().metadata, generation: 3 } };
  for (const api of [{}, { ...scaleOf(2), ...usage(["85m", "85m"]) }]) {
    const plan = run([changed, ...pods(2)], api);
    expect(statusOf(plan)?.observedGeneration).toBe(3);
    expect(conditionOf(plan, "AbleToScale")).toMatchObject({ observedGeneration: 3 });
  }
});

it("wakes a target that it scaled to zero, and not one that a person did", () => {
  const metrics = [
    { type: "External", external: { metric: { name: "queue" }, target: { type: "AverageValue", averageValue: "30" } } },
  ];
  const queue = (value: string): Api => ({
    "/apis/external.metrics.k8s.io/v1beta1/namespaces/a/queue": { items: [{ value }] },
  });
  const fresh = autoscaler({ minReplicas: 0, metrics });
  const busy = { ...scaleOf(0), ...queue("60") };
  expect(conditionOf(run([fresh], busy), "ScalingActive")).toMatchObject({ reason: "ScalingDisabled" });

  const down = run(
    [fresh, ...pods(1)],
    { ...scaleOf(1), ...queue("0") },
    { memory: { recommendations: [], events: [] } },
  );
  const [first, second] = down.steps.flat();
  expect(second).toMatchObject({ subresource: "scale", object: { spec: { replicas: 0 } } });
  const asleep = (first?.verb === "update" ? first.object : fresh) as HorizontalPodAutoscaler;
  expect(asleep.status?.conditions).toContainEqual(expect.objectContaining({ type: "ScaledToZero", status: "True" }));
  const up = run([asleep], busy);
  expect(replicasOf(up)).toBe(2);
  expect(conditionOf(up, "ScaledToZero")).toMatchObject({ status: "False" });
  const paused: HorizontalPodAutoscaler = { ...fresh, status: statusOf(up) };
  expect(replicasOf(run([paused], busy))).toBeUndefined();

  const ofEarlierRelease = { ...fresh, status: { desiredReplicas: 0, lastScaleTime: "2026-01-01T11:00:00Z" } };
  expect(replicasOf(run([ofEarlierRelease], busy))).toBe(2);
});

it("has a tolerance of its own", () => {
  const api = { ...scaleOf(2), ...usage(["85m", "85m"]) };
  const policies = [{ type: "Pods", value: 4, periodSeconds: 15 }];
  const behavior = (tolerance: string) => ({ behavior: { scaleUp: { tolerance, policies, selectPolicy: "Max" } } });
  expect(replicasOf(run([autoscaler(behavior("0.1")), ...pods(2)], api))).toBeUndefined();
  expect(replicasOf(run([autoscaler(behavior("0.05")), ...pods(2)], api))).toBe(3);
});

it("is reconciled at once when its spec changes, and not for its own status", () => {
  const previous = autoscaler();
  const keysAfter = (object: HorizontalPodAutoscaler) =>
    controller.triggers.flatMap(({ keys }) => [
      ...keys({ kind: "updated", key: "a/web", previous, object, revision: 1 }, tableView([])),
    ]);
  expect(keysAfter(autoscaler({ maxReplicas: 3 }))).toEqual(["a/web"]);
  expect(keysAfter({ ...previous, status: { desiredReplicas: 1 } })).toEqual([]);
});
