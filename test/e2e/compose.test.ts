// Proves that the Compose files work with the commands that the manual and their own headers give.
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { findNatsServer } from "@keelson/components";
import { expect, onTestFinished, test } from "vitest";
import { commandsOf, shellBlocks } from "../static/docs/commands.ts";
import { repository } from "../static/docs/documents.ts";
import { ComposeProject } from "./compose-project.ts";
import { onPath } from "./local-cluster.ts";

const hasNamespaces = spawnSync("unshare", ["--net", "--mount", "ip", "link"]).status === 0;
const canRun = hasNamespaces && onPath("kubectl") && findNatsServer() !== undefined;
const patience = { timeout: 90_000 };

test.skipIf(!canRun)(
  "the whole cluster, by the manual (needs root, kubectl and nats-server)",
  { timeout: 300_000 },
  async () => {
    const [[choice = "", ...start] = [], faults = [], end = []] = shellBlocks()
      .filter(({ place }) => place.startsWith("docs/start/compose.md"))
      .map(({ text }) => commandsOf(text));
    const project = new ComposeProject(choice.replace("export COMPOSE_FILE=", ""));
    onTestFinished(() => project.remove());
    const logs = (): Promise<string> => project.type("docker compose logs relay consumer");
    const metrics = (): Promise<string> =>
      project.type("kubectl --kubeconfig admin.conf get --raw /metrics | grep eventlog");
    const live = 'keelson_eventlog_follower_source{source="live"} 1';

    for (const line of start) await project.type(line);
    // The controllers have made the Pod, and the scheduler has found no node for it.
    await expect.poll(logs, patience).toMatch(/"specversion".*"Unschedulable"/);
    await expect.poll(metrics, patience).toContain(live);
    for (const line of faults) await project.type(line);
    await expect.poll(logs, patience).toMatch(/"specversion".*"survivor"/);
    await expect.poll(metrics, patience).toContain(live);
    for (const line of end) await project.type(line);
  },
);

test.skipIf(!canRun)("the small control plane, by its header (needs root and kubectl)", async () => {
  const file = "deploy/compose/control-plane.yaml";
  const project = new ComposeProject(file);
  onTestFinished(() => project.remove());
  let output = "";
  for (const [, line = ""] of readFileSync(join(repository, file), "utf8").matchAll(/^# {3}(.*)/gm))
    output = await project.type(line);
  expect(output).toContain("kube-system");
});
