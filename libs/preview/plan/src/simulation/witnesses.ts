// Stands in for the nodes that witness the loss of another, and consent to its fence. Only Keelson's own pod network does that.
import { canBeFenceWitness, fenceAnnotations, fenceOf, keyOf, type Node, resources } from "@keelson/api";
import type { Copy } from "./copy.ts";

const { nodes } = resources;

/** Returns whether a node is left that would report the loss of the others. */
export function hasWitness({ informers }: Copy, lost: ReadonlySet<string>): boolean {
  return informers.list(nodes).some((node) => isWitness(node, lost));
}

/** From now on, every witness consents to the fence of each lost node. */
export function consentToFences({ client, informers, scope }: Copy, lost: ReadonlySet<string>): void {
  informers.of(nodes).onChange(({ key, object, previous }) => {
    if (!lost.has(key) || fenceOf(object)?.id === fenceOf(previous)?.id) return;
    const consents = Object.fromEntries([...lost].map((name) => [name, fenceOf(informers.get(nodes, name))?.id]));
    const patch = { metadata: { annotations: { [fenceAnnotations.consents]: JSON.stringify(consents) } } };
    scope.run("consent", async () => {
      for (const node of informers.list(nodes))
        if (isWitness(node, lost)) await client.patch(nodes, keyOf(node), patch, { type: "merge" });
    });
  });
}

function isWitness(node: Node, lost: ReadonlySet<string>): boolean {
  return !lost.has(keyOf(node)) && canBeFenceWitness(node);
}
