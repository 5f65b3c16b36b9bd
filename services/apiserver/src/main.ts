// Entry point of keelson-apiserver.
import { hostname } from "node:os";
import { memorySettings, tuneProgram } from "@keelson/adapters/memory";
import { runMain } from "@keelson/adapters/node";
import { kubernetesGitVersion } from "@keelson/base";
import { apiserverHelp, parseApiserverConfig } from "./config.ts";
import { createNodeApiserver } from "./on-node.ts";

await runMain({
  name: "keelson-apiserver",
  help: apiserverHelp,
  versions: [`Kubernetes ${kubernetesGitVersion}`],
  parse: parseApiserverConfig,
  create: (world, config) => {
    tuneProgram(memorySettings.apiserver);
    return createNodeApiserver(world, config, { world: { hostname: hostname() } });
  },
});
