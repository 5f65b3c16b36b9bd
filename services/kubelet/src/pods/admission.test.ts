// Tests kubelet admission of pods that bypassed the scheduler, and that running pods are not rejected.
import { type Node, type Pod } from "@keelson/api";
import type { ApiClient } from "@keelson/control";
import { expect, it } from "vitest";
import { admissionVerdict, PodAdmission } from "./admission.ts";

const nodeWith = (labels: Record<string, string> = {}): Node => ({
  apiVersion: "v1",
  kind: "Node",
  metadata: { name: "n", labels },
  status: { allocatable: { cpu: "2", memory: "1Gi", pods: "3" } },
});

type Wish = { readonly hostPort?: number; readonly cpu?: string; readonly spec?: object; readonly phase?: string };

const pod = (name: string, { hostPort, cpu, spec, phase }: Wish = {}): Pod => ({
  metadata: { name, namespace: "a", uid: name },
  spec: {
    containers: [
      {
        name: "c",
        image: "i",
        ...(hostPort === undefined ? {} : { ports: [{ containerPort: 80, hostPort }] }),
        ...(cpu === undefined ? {} : { resources: { requests: { cpu } } }),
      },
    ],
    ...spec,
  },
  ...(phase === undefined ? {} : { status: { phase } }),
});

const verdict = (wanted: Pod, others: readonly Pod[] = []): string => {
  const found = admissionVerdict(wanted, others, nodeWith());
  return found === undefined ? "taken" : `${found.reason}: ${found.message}`;
};

it("a host port that another pod has is refused", () => {
  const first = pod("first", { hostPort: 8080 });
  expect(verdict(pod("second", { hostPort: 8080 }), [first])).toBe(
    "NodePorts: Pod was rejected: Predicate NodePorts failed: node(s) didn't have free ports for the requested pod ports",
  );
  expect(verdict(pod("second", { hostPort: 8081 }), [first])).toBe("taken");
  expect(verdict(pod("second", { hostPort: 8080 }), [pod("first", { hostPort: 8080, phase: "Succeeded" })])).toBe(
    "taken",
  );
});

it("more than the node has left is refused", () => {
  expect(verdict(pod("second", { cpu: "1500m" }), [pod("first", { cpu: "1" })])).toBe(
    "OutOfcpu: Pod was rejected: Node didn't have enough resource: cpu, requested: 1500, used: 1000, capacity: 2000",
  );
  expect(verdict(pod("fourth"), [pod("first"), pod("second"), pod("third")])).toContain("OutOfpods: ");
});

it("a resource that this kubelet has not heard of is left to the scheduler", () => {
  const container = { name: "c", image: "i", resources: { requests: { "example.com/gpu": "1" } } };
  expect(verdict(pod("p", { spec: { containers: [container] } }))).toBe("taken");
});

it("a node that the pod does not select is refused", () => {
  expect(verdict(pod("p", { spec: { nodeSelector: { disk: "ssd" } } }))).toContain(
    "NodeAffinity: Pod was rejected: Predicate NodeAffinity failed",
  );
});

it("of two pods that want one port the first is taken, whatever a kubelet before had taken stays", async () => {
  const pods = [pod("first", { hostPort: 1 }), pod("second", { hostPort: 1 }), pod("old", { hostPort: 2 })];
  const labelled = nodeWith({ disk: "ssd" });
  const client = { get: async () => ({ ok: true, object: labelled }) } as unknown as Pick<ApiClient, "get">;
  let looks = 0;
  const admission = new PodAdmission({
    client,
    scope: { stopped: false, sleep: async () => undefined },
    nodeName: "n",
    // The node has just registered and has no status yet.
    node: () => (looks++ < 2 ? { metadata: { name: "n" } } : nodeWith()),
    pods: () => pods,
    isHeld: (uid) => uid === "old",
  });
  const answers = await Promise.all(pods.slice(0, 2).map((one) => admission.ask(one)));
  expect(answers.map((answer) => answer?.reason)).toEqual([undefined, "NodePorts"]);
  expect(await admission.ask(pod("third", { hostPort: 2 }))).toMatchObject({ reason: "NodePorts" });
  // The label is new: the kubelet has not seen it yet.
  expect(await admission.ask(pod("fourth", { spec: { nodeSelector: { disk: "ssd" } } }))).toBeUndefined();
  admission.forget("first");
  expect(await admission.ask(pod("fifth", { hostPort: 1 }))).toBeUndefined();
});

it("does not count an extended resource that a claim provides", () => {
  const resourceName = "example.com/gpu";
  const node = { ...nodeWith(), status: { allocatable: { pods: "3" }, capacity: { [resourceName]: "0" } } };
  const asking = pod("p", { spec: { containers: [{ name: "c", resources: { requests: { [resourceName]: "1" } } }] } });
  const requestMappings = [{ containerName: "c", resourceName, requestName: "r" }];
  const status = { extendedResourceClaimStatus: { resourceClaimName: "claim", requestMappings } };
  expect([asking, { ...asking, status }].map((one) => admissionVerdict(one, [], node)?.reason)).toEqual([
    `OutOf${resourceName}`,
    undefined,
  ]);
});
