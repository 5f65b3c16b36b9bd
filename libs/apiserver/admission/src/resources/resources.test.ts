// Tests LimitRange defaults and constraints for containers, pods and claims, and each object's quota usage.
import type { KubeObject, LimitRange, PersistentVolumeClaim, Pod, ResourceQuota } from "@keelson/api";
import { expect, it } from "vitest";
import { textsOf } from "./amounts.ts";
import { claimRangeProblems, podRangeProblems, withDefaultResources } from "./limit-range.ts";
import { charge, missingAmounts } from "./quota-charge.ts";
import { isInScopes } from "./quota-scopes.ts";
import { usageOf } from "./quota-usage.ts";

const container = (name: string, requests: object = {}, limits: object = {}): object => ({
  name,
  image: "i",
  resources: { requests, limits },
});
const pod = (spec: object): Pod => ({ apiVersion: "v1", kind: "Pod", metadata: { name: "p" }, spec }) as unknown as Pod;
const range = (...limits: object[]): LimitRange => ({ metadata: {}, spec: { limits } }) as unknown as LimitRange;

it("containers get the requests and limits that they leave out, and the pod says which", () => {
  const given = pod({ containers: [container("a", { cpu: "1" })], initContainers: [container("i", {}, { cpu: "2" })] });
  const filled = withDefaultResources(given, [
    range({ type: "Container", defaultRequest: { cpu: "100m", memory: "1Mi" }, default: { cpu: "3" } }),
  ]);
  expect(filled.metadata.annotations).toEqual({
    "kubernetes.io/limit-ranger":
      "LimitRanger plugin set: memory request for container a; cpu limit for container a; cpu, memory request for init container i",
  });
  expect(filled.spec?.containers[0]?.resources).toEqual({
    requests: { cpu: "1", memory: "1Mi" },
    limits: { cpu: "3" },
  });
  expect(filled.spec?.initContainers?.[0]?.resources?.limits).toEqual({ cpu: "2" });
  expect(withDefaultResources(given, [])).toBe(given);
});

it("what is outside of a range is told with its bound", () => {
  const big = pod({
    containers: [container("a", { cpu: "2" }, { cpu: "4" }), container("b", { cpu: "2" }, { cpu: "4" })],
  });
  expect(podRangeProblems(big, range({ type: "Container", max: { cpu: "3" } }))).toEqual([
    "maximum cpu usage per Container is 3, but limit is 4",
    "maximum cpu usage per Container is 3, but limit is 4",
  ]);
  expect(podRangeProblems(big, range({ type: "Pod", max: { cpu: "7" }, min: { memory: "1Gi" } }))).toEqual([
    "minimum memory usage per Pod is 1Gi.  No request is specified",
    "maximum cpu usage per Pod is 7, but limit is 8",
  ]);
  expect(podRangeProblems(big, range({ type: "Container", maxLimitRequestRatio: { cpu: "1500m" } }))[0]).toBe(
    "cpu max limit to request ratio per Container is 1500m, but provided ratio is 2.000000",
  );
  const claim = { spec: { resources: { requests: { storage: "2Gi" } } } } as unknown as PersistentVolumeClaim;
  expect(claimRangeProblems(claim, range({ type: "PersistentVolumeClaim", max: { storage: "1Gi" } }))).toEqual([
    "maximum storage usage per PersistentVolumeClaim is 1Gi, but request is 2Gi",
  ]);
});

it("a quota counts an object under each of its names", () => {
  const kind = (resource: string, group = ""): { group: string; resource: string } => ({ group, resource });
  const used = (resource: string, object: object): object => textsOf(usageOf(kind(resource), object as KubeObject, 0));
  const spec = {
    containers: [container("a", { cpu: "1", "example.com/gpu": "2" }, { memory: "1Gi" })],
    initContainers: [container("i", { cpu: "3" })],
    overhead: { cpu: "500m" },
  };
  expect(used("pods", pod(spec))).toEqual({
    "count/pods": "1",
    pods: "1",
    cpu: "3500m",
    "requests.cpu": "3500m",
    "requests.example.com/gpu": "2",
    "limits.memory": "1Gi",
  });
  expect(used("pods", { ...pod(spec), status: { phase: "Succeeded" } })).toEqual({ "count/pods": "1" });
  expect(used("services", { metadata: {}, spec: { type: "LoadBalancer", ports: [{}, {}] } })).toEqual({
    "count/services": "1",
    services: "1",
    "services.loadbalancers": "1",
    "services.nodeports": "2",
  });
  const claim = { metadata: {}, spec: { storageClassName: "fast", resources: { requests: { storage: "5Gi" } } } };
  expect(used("persistentvolumeclaims", claim)).toMatchObject({
    "requests.storage": "5Gi",
    "fast.storageclass.storage.k8s.io/requests.storage": "5Gi",
    "fast.storageclass.storage.k8s.io/persistentvolumeclaims": "1",
  });
  expect(textsOf(usageOf(kind("widgets", "example.com"), { metadata: {} }, 0))).toEqual({
    "count/widgets.example.com": "1",
  });
});

const quota = (hard: object, more: object = {}): ResourceQuota =>
  ({
    metadata: { name: "q" },
    spec: { hard, ...more },
    status: { hard, used: { pods: "2", "requests.cpu": "1" } },
  }) as unknown as ResourceQuota;

it("a request must fit into what is left, and says what it wants where that is counted", () => {
  const delta = usageOf({ group: "", resource: "pods" }, pod({ containers: [container("a", { cpu: "1" })] }), 0);
  const none = (): never => {
    throw new Error("the status says it");
  };
  expect(charge(quota({ pods: "3", "requests.cpu": "2" }), delta, none)).toEqual({
    ok: true,
    used: { pods: "3", "requests.cpu": "2" },
  });
  expect(charge(quota({ pods: "2", "requests.cpu": "1500m" }), delta, none)).toEqual({
    ok: false,
    problem:
      "exceeded quota: q, requested: pods=1,requests.cpu=1, used: pods=2,requests.cpu=1, limited: pods=2,requests.cpu=1500m",
  });
  expect(
    missingAmounts(
      quota({ "limits.cpu": "1", memory: "1", pods: "1" }),
      pod({ containers: [container("b"), container("a")] }),
    ),
  ).toBe("failed quota: q: must specify limits.cpu for: a,b; memory for: a,b");
});

it("scopes choose pods", () => {
  const pods = { group: "", resource: "pods" };
  const scoped = (...scopes: string[]): ResourceQuota => quota({}, { scopes });
  const small = pod({ containers: [container("a")], activeDeadlineSeconds: 5 });
  expect(isInScopes(scoped("BestEffort", "Terminating"), pods, small)).toBe(true);
  expect(isInScopes(scoped("NotBestEffort"), pods, small)).toBe(false);
  expect(isInScopes(scoped("BestEffort"), { group: "", resource: "secrets" }, small)).toBe(false);
  const matchExpressions = [{ scopeName: "PriorityClass", operator: "In", values: ["high"] }];
  const high = pod({ containers: [], priorityClassName: "high" });
  expect(isInScopes(quota({}, { scopeSelector: { matchExpressions } }), pods, high)).toBe(true);
  expect(isInScopes(quota({}, { scopeSelector: { matchExpressions } }), pods, small)).toBe(false);
});
