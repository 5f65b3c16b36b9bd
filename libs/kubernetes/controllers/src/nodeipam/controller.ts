// Node IPAM: allocates a pod CIDR to each Node. All nodes share one key, because concurrent plans could allocate a
// block twice. An allocation is first recorded in the plan's memory and written by the next plan, so that the block
// stays reserved if the write's response is lost.
import {
  type Action,
  type ControllerSpec,
  isTerminating,
  type Node,
  type ObjectView,
  type Plan,
  type PlanContext,
  resources,
  trigger,
} from "@keelson/api";
import { eventAbout } from "../shared/events.ts";
import { blockAt, type Blocks, blocksWithin } from "./blocks.ts";

export type NodeIpamOptions = {
  readonly blocks: Blocks;
  /** Of the other family, in a dual-stack cluster. A node gets the block of the same index from both. */
  readonly secondaryBlocks?: Blocks | undefined;
  /** The Service CIDRs, separated by a comma. They are never allocated to a node. */
  readonly serviceRange: string | undefined;
};

type Memory = {
  /** Where the next search starts, so that a released block is not reused immediately. */
  readonly next: number;
  /** Allocated blocks that are not visible on their nodes yet, by node UID. */
  readonly given: ReadonlyMap<string, number>;
  /** Nodes that have already received a CIDRNotAvailable Event. */
  readonly refused: ReadonlySet<string>;
};

const type = resources.nodes;
const everyNode = "nodes";
const nothing: Memory = { next: 0, given: new Map(), refused: new Set() };

export function nodeIpamController(options: NodeIpamOptions): ControllerSpec {
  return {
    name: "node-ipam",
    component: "cidrAllocator",
    triggers: [trigger(type, ({ object }) => (object === undefined || lacksBlock(object) ? [everyNode] : []))],
    plan: (view, _key, context) => planBlocks(options, view, context),
  };
}

function planBlocks(options: NodeIpamOptions, view: ObjectView, context: PlanContext): Plan {
  const { blocks, secondaryBlocks, serviceRange = "" } = options;
  const families = secondaryBlocks === undefined ? [blocks] : [blocks, secondaryBlocks];
  const count = Math.min(...families.map((one) => one.count));
  const before = (context.memory as Memory | undefined) ?? nothing;
  const nodes = view.list(type);
  const lacking = nodes.filter((node) => lacksBlock(node) && !isTerminating(node));
  const known = lacking.flatMap((node) => {
    const block = before.given.get(uidOf(node));
    return block === undefined ? [] : [[uidOf(node), block] as const];
  });
  const ranges = [...serviceRange.split(","), ...nodes.flatMap(({ spec }) => spec?.podCIDRs ?? spec?.podCIDR ?? [])];
  const taken = families.flatMap((one) => ranges.flatMap((range) => blocksWithin(one, range)));
  const used = new Set([...known.map(([, block]) => block), ...taken.filter((block) => block < count)]);
  const given = new Map(known);
  const refused = new Set<string>();
  let { next } = before;
  for (const node of lacking) {
    if (given.has(uidOf(node))) continue;
    const block = freeBlock(count, used, next);
    if (block === undefined) {
      refused.add(uidOf(node));
      continue;
    }
    given.set(uidOf(node), block);
    used.add(block);
    next = (block + 1) % count;
  }
  const memory: Memory = { next, given, refused };
  const events = lacking
    .filter((node) => refused.has(uidOf(node)) && !before.refused.has(uidOf(node)))
    .map((node) => {
      const message = `Node ${node.metadata.name ?? ""} status is now: CIDRNotAvailable`;
      return eventAbout(type, node, { reason: "CIDRNotAvailable", message });
    });
  if (given.size > known.length) return { steps: [], events, memory, wakeAtMs: context.nowMs, why: "" };
  const writes = lacking.flatMap((node) => {
    const block = given.get(uidOf(node));
    return block === undefined
      ? []
      : [
          write(
            node,
            families.map((one) => blockAt(one, block)),
          ),
        ];
  });
  if (writes.length === 0) return { steps: [], events, memory, why: "" };
  return { steps: [writes], events, memory, why: `${writes.length} nodes had no pod CIDR` };
}

function freeBlock(count: number, used: ReadonlySet<number>, from: number): number | undefined {
  if (used.size >= count) return undefined;
  for (let i = 0; i < count; i++) if (!used.has((from + i) % count)) return (from + i) % count;
  return undefined;
}

/** If the node has received a pod CIDR meanwhile, the API server rejects the change. */
function write(node: Node, podCIDRs: readonly string[]): Action {
  const patch = { metadata: { uid: node.metadata.uid }, spec: { podCIDR: podCIDRs[0], podCIDRs } };
  return { verb: "patch", type, key: node.metadata.name ?? "", patchType: "merge", patch };
}

function lacksBlock({ spec }: Node): boolean {
  return (spec?.podCIDR ?? "") === "";
}

function uidOf({ metadata }: Node): string {
  return metadata.uid ?? "";
}
