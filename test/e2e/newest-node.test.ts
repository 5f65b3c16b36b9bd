// Proves that a small cluster works on the newest Node.js, and that no process reports an error or a deprecation there.
import { existsSync, globSync, readFileSync, readlinkSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import { type ClusterReport, ownModulesFlag } from "@keelson/supervisor";
import { expect, onTestFinished, test } from "vitest";
import { cleanUpAfterExit } from "../harness/cleanup-guard.ts";
import { cliMain, onPath, runCommand, temporaryDirectory } from "./local-cluster.ts";

/** deploy/bootstrap/test-programs.cjs installs it. */
const node = join(
  import.meta.dirname,
  `../../.cache/newest-node/node_modules/node-${process.platform}-${process.arch}/bin/node`,
);

/** Keelson's own errors, those of NATS, and what Node.js or V8 print beside the log. */
const complaint = /"level":"error"|\[(?:ERR|FTL)\]|^\w*Error: |^\(node:\d+\) /;

test.skipIf(!existsSync(node) || !onPath("kubectl"))(
  "a small cluster runs on the newest Node.js (needs it and kubectl)",
  async () => {
    const dataDir = temporaryDirectory("newest-node");
    const command = (...words: string[]) => [ownModulesFlag, cliMain, ...words, "--data-dir", dataDir];
    const cancelCleanup = cleanUpAfterExit([node, ...command("down")]);
    onTestFinished(async () => {
      await runCommand(node, command("down"));
      cancelCleanup();
      rmSync(dataDir, { recursive: true, force: true });
    });

    const up = await runCommand(
      node,
      command("up", "--small", "--runtime=hollow", "--port-base=20600", "--detach", "--json"),
    );
    expect(up).toMatchObject({ code: 0, err: "" });
    const { kubeconfig = "", processes } = JSON.parse(up.out) as ClusterReport;
    const stores = processes.filter(({ kind }) => kind === "store");
    expect(stores.map(({ pid }) => readlinkSync(`/proc/${pid}/exe`))).toEqual([node]);

    const kubectl = (...words: string[]) => runCommand("kubectl", words, { KUBECONFIG: kubeconfig });
    expect(await kubectl("create", "deployment", "web", "--image=nginx")).toMatchObject({ code: 0 });
    expect(await kubectl("rollout", "status", "deployment/web", "--timeout=60s")).toMatchObject({ code: 0 });
    expect(await runCommand(node, command("why"))).toMatchObject({ code: 0, err: "" });

    const logs = globSync(join(dataDir, "logs/*.log"));
    expect(logs.length).toBeGreaterThanOrEqual(processes.length);
    const complaints = logs.flatMap((log) =>
      readFileSync(log, "utf8")
        .split("\n")
        .filter((line) => complaint.test(line))
        .map((line) => `${basename(log)}: ${line}`),
    );
    expect(complaints).toEqual([]);
  },
);
