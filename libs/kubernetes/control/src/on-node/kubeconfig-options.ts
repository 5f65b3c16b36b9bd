// What the commands and `keelson/feed` give to the loader of a person's kubeconfig. This file lies as deep as that
// library's bundle, so that the path below holds in both.
import { extname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { createNodeTerminal, readTextFile } from "@keelson/adapters/node";
import type { loadUserKubeconfig } from "../client/kubeconfig.ts";

const here = fileURLToPath(import.meta.url);
const oidcRenewal = join(
  here,
  `../../../../../../libs/platform/adapters/src/identity/oidc-renewal-main${extname(here)}`,
);

/** Call it for each load, because it has the time. */
export function kubeconfigOptions(
  context: string | undefined,
  env: Readonly<Record<string, string | undefined>>,
): Parameters<typeof loadUserKubeconfig>[1] {
  const oidc = { command: [process.execPath, oidcRenewal], nowMs: Date.now() };
  return { readFile: readTextFile, terminal: createNodeTerminal(env), context, oidc };
}
