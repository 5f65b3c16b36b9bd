// Proves that a witness consents to a fence only after it has stopped renewing that lease, and whose traffic it drops.
import { fenceAnnotations, type Node, podNetworkReadyReason, proposedWitnessesOf, resources } from "@keelson/api";
import { createPrng } from "@keelson/base";
import { createInformers } from "@keelson/control";
import { createMemoryApi } from "@keelson/memory-api";
import type { WitnessRules } from "@keelson/netrules";
import { createScope } from "@keelson/process";
import { createVirtualClock, silentTelemetry } from "@keelson/sim";
import { expect, onTestFinished, test } from "vitest";
import { usedFieldsOfNode } from "../node.ts";
import { Witness } from "./witness.ts";

async function startWitness() {
  const clock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
  const client = createMemoryApi(clock);
  const conditions = [
    { type: "Ready", status: "True" },
    { type: "NetworkUnavailable", status: "False", reason: podNetworkReadyReason },
  ];
  for (const [index, name] of ["own", "other"].entries()) {
    const status = { conditions, addresses: [{ type: "InternalIP", address: `10.0.0.${index}` }] };
    await client.create(resources.nodes, { metadata: { name }, spec: { podCIDR: `10.244.${index}.0/24` }, status });
  }
  const onFailure = (_path: string, error: unknown): never => {
    throw error;
  };
  const scope = createScope("witness", { clock, onFailure });
  onTestFinished(() => scope.stop());
  const { logger } = silentTelemetry;
  const informers = createInformers({ client, clock, prng: createPrng("1"), logger });
  const nodes = informers.of<Node>(resources.nodes, { transform: usedFieldsOfNode });
  const kernel = {
    rules: undefined as WitnessRules | undefined,
    stamped: ["other"],
    write: (rules: WitnessRules | undefined) => Promise.resolve(void (kernel.rules = rules)),
    recentlyStamped: () => Promise.resolve(kernel.stamped),
  };
  const witness = new Witness({ kernel, client, clock, logger, nodeName: "own", nodes });
  informers.start(scope);
  await clock.advance(100);
  witness.start(scope);
  const annotate = async (node: string, name: string, value: unknown): Promise<void> => {
    const annotations = { [name]: value === undefined ? null : JSON.stringify(value) };
    await client.patch(resources.nodes, node, { metadata: { annotations } }, { type: "merge" });
    await clock.advance(500);
  };
  const consents = () => nodes.get("own")?.metadata.annotations?.[fenceAnnotations.consents];
  return { annotate, clock, consents, kernel, nodes };
}

const lease = (witness: string, ...ips: string[]) => ({
  pods: [{ uid: "1", ips }],
  witnesses: [{ name: witness, address: "10.0.0.0" }],
});

test("a consent follows the expiry of the last stamp, and ends with the fence", async () => {
  const { annotate, clock, consents, kernel } = await startWitness();
  await annotate("other", fenceAnnotations.lease, lease("own"));
  expect(kernel.rules?.nodes).toEqual(["other"]);
  await annotate("other", fenceAnnotations.fence, { id: "7", phase: "revoking" });
  expect([kernel.rules?.nodes, consents()]).toEqual([[], undefined]);
  kernel.stamped = [];
  await clock.advance(500);
  expect(consents()).toBe('{"other":"7"}');
  await annotate("other", fenceAnnotations.fence, undefined);
  expect([kernel.rules?.nodes, consents()]).toEqual([["other"], undefined]);
});

test("every node drops a fenced pod's addresses, if they belong to that pod's node", async () => {
  const { annotate, consents, kernel } = await startWitness();
  await annotate("other", fenceAnnotations.lease, lease("third", "10.244.1.5", "10.244.2.5", "10.0.0.9"));
  await annotate("other", fenceAnnotations.fence, { id: "7", phase: "revoking" });
  expect(kernel.rules).toBeUndefined();
  await annotate("other", fenceAnnotations.fence, { id: "7", phase: "fenced" });
  expect([kernel.rules, consents()]).toEqual([{ witness: "own", nodes: [], fenced: ["10.244.1.5"] }, undefined]);
});

test("witnesses are proposed only to a node that has fenced pods", async () => {
  const { annotate, clock, nodes } = await startWitness();
  await clock.advance(500);
  expect(nodes.get("own")?.metadata.annotations).toBeUndefined();
  await annotate("own", fenceAnnotations.lease, { pods: [], witnesses: [] });
  expect(proposedWitnessesOf(nodes.get("own"))).toEqual([{ name: "other", address: "10.0.0.1" }]);
});
