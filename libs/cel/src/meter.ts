// Measures an expression's cost at run time: one per evaluated node, plus a share of the length of strings and lists,
// so that both many steps and large data count.
import type { ASTNode } from "@marcbachmann/cel-js";

export class OverBudget extends Error {}

type Evaluate = (evaluator: unknown, node: unknown, context: unknown) => unknown;
type Node = ASTNode & { evaluate: Evaluate; readonly meta: Readonly<Record<string, unknown>> };

/** Characters or items that cost as much as one node. */
const lengthPerCost = 100;

export class Meter {
  #spent = 0;
  #max = 0;

  /** Instruments every node under `root`, which must have been type-checked. */
  constructor(root: ASTNode) {
    for (const node of nodesBelow(root)) this.#watch(node);
  }

  /** Starts counting, and returns a function that stops and gives the cost. Evaluations may be nested. */
  begin(max: number): () => number {
    const [spentBefore, maxBefore] = [this.#spent, this.#max];
    this.#spent = 0;
    this.#max = max;
    return () => {
      const spent = this.#spent;
      this.#spent = spentBefore;
      this.#max = maxBefore;
      return spent;
    };
  }

  #watch(node: Node): void {
    // A node replaces its own function when it runs for the first time.
    let evaluate: Evaluate = node.evaluate;
    const metered: Evaluate = (evaluator, ast, context) => {
      this.#spend(1);
      const value = evaluate.call(node, evaluator, ast, context);
      if (typeof value === "string" || value instanceof Uint8Array || Array.isArray(value))
        this.#spend(value.length / lengthPerCost);
      return value;
    };
    Object.defineProperty(node, "evaluate", {
      get: () => metered,
      set: (next: Evaluate) => {
        evaluate = next;
      },
    });
  }

  #spend(cost: number): void {
    this.#spent += cost;
    if (this.#spent > this.#max) throw new OverBudget("over budget");
  }
}

/** Every node that may run: arguments, and what macros made of them. */
export function nodesBelow(root: ASTNode): readonly Node[] {
  const found: Node[] = [];
  const seen = new Set<unknown>();
  const waiting: unknown[] = [root];
  while (waiting.length > 0) {
    const next = waiting.pop();
    if (typeof next !== "object" || next === null || seen.has(next)) continue;
    seen.add(next);
    if (Array.isArray(next)) {
      waiting.push(...(next as readonly unknown[]));
      continue;
    }
    const isNode = next.constructor === root.constructor;
    if (isNode) {
      const node = next as Node;
      found.push(node);
      waiting.push(node.args, node.meta["alternate"], node.meta["macro"]);
    } else if (Object.getPrototypeOf(next) === Object.prototype) waiting.push(...Object.values(next));
  }
  return found;
}
