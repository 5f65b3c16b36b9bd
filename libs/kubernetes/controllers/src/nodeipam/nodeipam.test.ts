// Tests that each node gets a unique pod CIDR, despite lost writes, deleted nodes and an exhausted range.
import type { Action, Node, Plan } from "@keelson/api";
import { expect, it } from "vitest";
import { contextAt, tableView } from "../../test/table-view.ts";
import { blockAt, blocksWithin, splitCidr, type Blocks } from "./blocks.ts";
import { nodeIpamController } from "./controller.ts";

function blocksOf(range: string, prefixLength: number): Blocks {
  const blocks = splitCidr(range, prefixLength);
  if (typeof blocks === "string") throw new Error(blocks);
  return blocks;
}

/** A cluster whose nodes show what was written to them, apart from those whose writes are lost. */
class Cluster {
  readonly nodes = new Map<string, Node>();
  lost: readonly string[] = [];
  readonly events: string[] = [];
  readonly #controller: ReturnType<typeof nodeIpamController>;
  #memory: unknown;

  constructor(range: string, prefixLength: number, serviceRange?: string) {
    this.#controller = nodeIpamController({ blocks: blocksOf(range, prefixLength), serviceRange });
  }

  add(name: string, podCIDR?: string): void {
    const spec = podCIDR === undefined ? {} : { podCIDR, podCIDRs: [podCIDR] };
    this.nodes.set(name, { apiVersion: "v1", kind: "Node", metadata: { name, uid: `uid-${name}` }, spec });
  }

  cidr(name: string): string | undefined {
    return this.nodes.get(name)?.spec?.podCIDR;
  }

  /** Plans until there is nothing to do, at most `rounds` times. */
  settle(rounds = 3): void {
    for (let i = 0; i < rounds; i++) this.#carryOut(this.#plan());
  }

  /** Simulates a failover: the new leader has no plan memory. */
  restart(): void {
    this.#memory = undefined;
  }

  #plan(): Plan {
    return this.#controller.plan(tableView([...this.nodes.values()]), "nodes", contextAt(0, { memory: this.#memory }));
  }

  #carryOut(plan: Plan): void {
    this.events.push(...(plan.events ?? []).map(({ reason, subject }) => `${reason} ${subject.name}`));
    const writes = plan.steps.flat().flatMap((action: Action) => (action.verb === "patch" ? [action] : []));
    const arrived = writes.filter(({ key }) => !this.lost.includes(key));
    for (const { key, patch } of arrived) this.add(key, (patch as Node).spec?.podCIDR);
    if (arrived.length === writes.length) this.#memory = plan.memory;
  }
}

it("a thousand nodes have a thousand blocks, also after a restart and after others left", () => {
  const cluster = new Cluster("10.0.0.0/12", 24);
  const names = Array.from({ length: 1000 }, (_, i) => `n${i}`);
  for (const name of names) cluster.add(name);
  cluster.settle();
  cluster.restart();
  for (const name of names.slice(0, 500)) cluster.nodes.delete(name);
  for (const name of names.slice(0, 500)) cluster.add(`${name}-new`);
  cluster.settle();
  const given = [...cluster.nodes.keys()].map((name) => cluster.cidr(name));
  expect(given).not.toContain(undefined);
  expect(new Set(given).size).toBe(1000);
});

it("a block whose write may yet arrive stays with its node", () => {
  const cluster = new Cluster("10.244.0.0/16", 24);
  cluster.add("b");
  cluster.lost = ["b"];
  cluster.settle();
  cluster.add("a");
  cluster.settle();
  cluster.lost = [];
  cluster.settle();
  expect([cluster.cidr("a"), cluster.cidr("b")]).toEqual(["10.244.1.0/24", "10.244.0.0/24"]);
});

it("what nodes brought along, and addresses of Services, are given to nobody else", () => {
  const cluster = new Cluster("10.96.0.0/14", 16, "10.96.0.0/16");
  cluster.add("own", "10.97.3.0/24");
  cluster.add("a");
  cluster.settle();
  expect(cluster.cidr("a")).toBe("10.98.0.0/16");
});

it("a node for which nothing is left is told once, and gets the block of the next one that goes", () => {
  const cluster = new Cluster("10.244.0.0/23", 24);
  for (const name of ["a", "b", "c"]) cluster.add(name);
  cluster.settle();
  expect([cluster.cidr("c"), cluster.events]).toEqual([undefined, ["CIDRNotAvailable c"]]);
  cluster.nodes.delete("a");
  cluster.settle();
  expect([cluster.cidr("c"), cluster.events.length]).toEqual(["10.244.0.0/24", 1]);
});

it("ranges are cut where they can be", () => {
  const blocks = blocksOf("10.244.7.9/16", 24);
  expect([blockAt(blocks, 0), blockAt(blocks, 255)]).toEqual(["10.244.0.0/24", "10.244.255.0/24"]);
  expect(blocksWithin(blocks, "10.244.3.128/25")).toEqual([3]);
  expect(blocksWithin(blocks, "10.0.0.0/8")).toHaveLength(256);
  expect(blocksWithin(blocks, "10.243.0.0/16")).toEqual([]);
  expect(blocksWithin(blocks, "fd00::/64")).toEqual([]);
  expect(blockAt(blocksOf("192.168.0.0/16", 26), 1023)).toBe("192.168.255.192/26");
  expect(blockAt(blocksOf("fd00:10::/48", 64), 65_535)).toBe("fd00:10:0:ffff::/64");
  expect(blocksWithin(blocksOf("fd00:10::/48", 64), "fd00:10:0:2::/63")).toEqual([2, 3]);
  expect(blocksWithin(blocksOf("fd00:10::/48", 64), "fc00::/64")).toEqual([]);
  expect(splitCidr("10.0.0.0/8", 28)).toContain("would be split into too many");
});
