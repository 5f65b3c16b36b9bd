// Runs the programs of a release that is being recorded.
import { join } from "node:path";
import { eventually, runCommand } from "../e2e/local-cluster.ts";

/** Resolves with the program's output, and rejects if it fails. */
export type Run = (...words: readonly string[]) => Promise<string>;

export function program(command: string, ...first: readonly string[]): Run {
  return async (...words) => {
    const { code, out, err } = await runCommand(command, [...first, ...words]);
    if (code !== 0) throw new Error(`${words.join(" ")}: ${err}${out}`);
    return out;
  };
}

/** Creates the objects that every recorded cluster has. */
export async function createShop(kubectl: Run): Promise<void> {
  const create = (file: string) => kubectl("create", "--validate=false", "-f", join(import.meta.dirname, file));
  await create("shop.yaml");
  await eventually("the custom resource", () => create("widget.yaml"), 90_000);
  await kubectl("-n", "shop", "rollout", "status", "deployment/web", "--timeout=5m");
}
