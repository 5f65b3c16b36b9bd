// An extender on loopback whose answers depend only on the names of the pod and the node.
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import type { Node, Pod } from "@keelson/api";
import { createPrng } from "@keelson/base";

type Args = { readonly Pod: Pod; readonly Nodes?: { items: Node[] } | null; readonly NodeNames?: string[] | null };

const extenderReason = "node(s) had no free dongle";

/** From 0 to 10; undefined if the node is rejected. */
export function extenderScore({ metadata }: Pod, node: string): number | undefined {
  const prng = createPrng(`${metadata.name}/${node}`);
  return prng.chance(0.3) ? undefined : prng.below(11);
}

export async function startExtender(): Promise<{ readonly url: string; readonly close: () => void }> {
  const server = createServer((request, response) => {
    void json(request).then((args) => response.end(JSON.stringify(answer(request.url, args as Args))));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/v1`, close: () => void server.close() };
}

function answer(path: string | undefined, { Pod: pod, Nodes, NodeNames }: Args): unknown {
  const names = NodeNames ?? Nodes?.items.map(({ metadata }) => metadata.name ?? "") ?? [];
  if (path === "/v1/prioritize") return names.map((host) => ({ host, score: extenderScore(pod, host) }));
  const passes = (name: string): boolean => extenderScore(pod, name) !== undefined;
  return {
    nodenames: NodeNames?.filter(passes),
    failedNodes: Object.fromEntries(names.filter((name) => !passes(name)).map((name) => [name, extenderReason])),
  };
}
