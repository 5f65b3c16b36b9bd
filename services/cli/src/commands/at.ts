// `keelson at WHEN …`: runs kubectl against a past state of the cluster.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { createNodeHttpClient } from "@keelson/adapters/http";
import { AppError, parseDuration } from "@keelson/base";
import { layoutOf } from "@keelson/supervisor";
import { parseKubeconfig } from "@keelson/control";
import { withStore } from "../cluster-store.ts";
import type { Command } from "../command.ts";
import { servePast } from "../past/past-server.ts";
import { revisionAt } from "../past/revision-at.ts";
import { dataDirFlag } from "./running.ts";
import { execute, takeDataDir } from "./tools.ts";

export const atCommand: Command = {
  name: "at",
  summary: "run kubectl against a past state of the cluster: keelson at 10m get pods",
  help: `keelson at [--data-dir DIR] WHEN KUBECTL-ARGS…: run a read-only kubectl command against a past state, within the --history
retention. WHEN is a duration ago (10m, 1h30m), a timestamp (2026-01-31T12:00:00Z), or a revision printed by keelson why.`,
  flags: dataDirFlag,
  isTool: (rest) => rest.length > 1,
  run: async (argv, context) => {
    const { dataDir, rest } = takeDataDir(argv);
    const [when = "", ...args] = rest;
    const revision = /^\d+$/.test(when) ? Number(when) : await revisionOf(when, dataDir);
    const kubeconfig = layoutOf(resolve(dataDir)).adminKubeconfig;
    const { servers, ...tls } = parseKubeconfig(readFileSync(kubeconfig, "utf8"), (path) => readFileSync(path, "utf8"));
    const origin = createNodeHttpClient().origin(servers[0] ?? "", tls);
    const { url, server } = await servePast(origin, revision);
    context.err(`revision ${revision}\n`);
    // The secret URL goes into a private file, because every user on the machine can read command lines.
    const folder = mkdtempSync(join(tmpdir(), "keelson-at-"));
    const config = join(folder, "kubeconfig");
    const name = "past";
    writeFileSync(
      config,
      JSON.stringify({
        apiVersion: "v1",
        kind: "Config",
        "current-context": name,
        contexts: [{ name, context: { cluster: name, user: "" } }],
        clusters: [{ name, cluster: { server: url } }],
      }),
    );
    try {
      return await execute("kubectl", args, { ...context.env, KUBECONFIG: config });
    } finally {
      rmSync(folder, { recursive: true, force: true });
      server.close();
      origin.close();
    }
  },
};

async function revisionOf(when: string, dataDir: string): Promise<number> {
  const agoMs = parseDuration(when);
  const timeMs = agoMs === undefined ? Date.parse(when) : Date.now() - agoMs;
  if (Number.isNaN(timeMs))
    throw new AppError(
      "cli.usage",
      `${JSON.stringify(when)} is not a duration, timestamp or revision; try: keelson at 10m get pods`,
    );
  const revision = await withStore(dataDir, (client) => revisionAt(client, timeMs));
  if (revision === 0)
    throw new AppError("cli.no-history", `history does not go back to ${new Date(timeMs).toISOString()}`);
  return revision;
}
