// The agent's task that applies this machine's manifests folder. Only control planes have the credentials for it.
import { existsSync } from "node:fs";
import { createNodeClock } from "@keelson/adapters/node";
import { watchManifests } from "@keelson/components";
import { apiOf, installerKubeconfig } from "../api/api-access.ts";
import type { AgentContext, RunningTask } from "../task.ts";

export function applyManifests({ files, settings }: AgentContext): RunningTask {
  const folder = files.clusterManifests;
  if (settings.role !== "control-plane") {
    const warning = `${folder} has no effect on a worker; put manifests on a control plane`;
    return { warnings: () => (existsSync(folder) ? [warning] : []), stop: () => undefined };
  }
  const connect = () => apiOf(installerKubeconfig(files));
  return watchManifests({ folder, machine: settings.name, clock: createNodeClock(), connect });
}
