// Proves that the tour works as it is written, with simulated and with real containers: runs its commands in one shell, on a
// default local cluster, and checks that each section prints what its text describes.
import { chmodSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ownModulesFlag } from "@keelson/supervisor";
import { expect, onTestFinished, test } from "vitest";
import { cleanUpAfterExit } from "../harness/cleanup-guard.ts";
import { shellBlocks } from "../static/docs/commands.ts";
import { cliMain, onPath, processesOf, runCommand, temporaryDirectory } from "./local-cluster.ts";
import { createOfflineMachine, whyNoMachine } from "./offline-machine.ts";

const page = "docs/start/tour.md";
const hasTools = ["kubectl", "etcdctl", "curl"].every((tool) => onPath(tool));
const missing = whyNoMachine() ?? (hasTools ? undefined : "needs kubectl, etcdctl and curl");
const limitMs = 600_000;

/** A part of a block's text, and what that block must print. */
const outputs: readonly (readonly [string, RegExp])[] = [
  ["kind: Deployment", /^warming the cache$/m],
  ["rollout pause", /^NAME .*\nshop-\S+ +3 .*\n\S+ resumed$[^]*^shop-\S+ +0 /m],
  ["web:nope", /the rollout is stuck[^]*rolled back[^]*successfully rolled out/],
  ["kind: StatefulSet", /^pod\/db-0 +\d[^]*^persistentvolumeclaim\/data-db-0 +Bound/m],
  ["kind: DaemonSet", /(^agent-\S+ +1\/1 .*\n){3}[^]*^report-\d+ +Complete/m],
  ["--keys-only", /^\/registry\/pods\/default\/db-0$[^]*"kind":"Deployment"/m],
  ["etcdctl watch", /^\/registry\/deployments\/default\/shop\n[^]*^\/registry\/replicasets\/[^]*^\/registry\/pods\//m],
  ["touch /tmp/broken", /failed liveness probe/],
  ["kill leader", /configmap\/survivor created/],
  ["keelson stop", /nobody answers/],
  ["keelson log", /^survivor [^]*configmap\/survivor/m],
];

/** The page says that these are only for real containers. */
const realOutputs: typeof outputs = [["curl ", /^shop-\S+$/m]];

/** Runs the blocks on a machine of their own, where the page's ports and addresses are free. Returns each one's output. */
async function follow(blocks: readonly string[], runtime: string): Promise<readonly string[]> {
  const home = temporaryDirectory("tour");
  const dataDir = join(home, ".keelson");
  const keelson = join(home, "bin/keelson");
  mkdirSync(join(home, "bin"));
  writeFileSync(keelson, `#!/bin/sh\nexec '${process.execPath}' '${ownModulesFlag}' '${cliMain}' "$@"\n`);
  chmodSync(keelson, 0o755);
  const machine = createOfflineMachine(`keelson-tour-${process.pid}`);
  const [nsenter = "", ...enter] = machine.enter;
  const down = [...enter, keelson, "down", "--force", "--data-dir", dataDir];
  const cancelCleanup = cleanUpAfterExit([nsenter, ...down]);
  onTestFinished(async () => {
    await runCommand(nsenter, down);
    cancelCleanup();
    machine.remove();
    rmSync(home, { recursive: true, force: true });
  }, limitMs);

  const separator = "== next block ==";
  const script = `cd '${home}'\nexec 2>&1\n${blocks.join(`echo '${separator}'\n`)}`;
  const ran = await runCommand(nsenter, [...enter, "bash", "-e", "-c", script], {
    PATH: `${join(home, "bin")}:${process.env["PATH"] ?? ""}`,
    KEELSON_RUNTIME: runtime,
  });
  expect(ran.code, ran.out.split("\n").slice(-30).join("\n")).toBe(0);
  expect(processesOf(dataDir)).toEqual([]);
  return ran.out.split(`${separator}\n`);
}

test.skipIf(missing !== undefined).each(["hollow", "containerd"])(
  `the tour works with the runtime %s${missing === undefined ? "" : ` (skipped: ${missing})`}`,
  async (runtime) => {
    const isReal = runtime === "containerd";
    const blocks = shellBlocks()
      .filter(({ place }) => place.startsWith(page))
      .map(({ text }) => text)
      .filter((text) => isReal || !realOutputs.some(([part]) => text.includes(part)));
    const printed = await follow(blocks, runtime);
    // No registry answers the real runtime, so nothing proves that the image does not exist.
    const blame = ["web:nope", isReal ? /suspect +kubernetes-admin/ : /cause +kubernetes-admin/] as const;
    for (const [part, output] of [...outputs, blame, ...(isReal ? realOutputs : [])]) {
      expect.soft(printed[blocks.findIndex((text) => text.includes(part))], part).toMatch(output);
    }
  },
  limitMs,
);
