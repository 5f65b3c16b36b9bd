// Proves that the manual's pages about machines work as written: their commands run on four machines, while a client
// writes on one that is not disturbed.
import { spawn, spawnSync } from "node:child_process";
import { chmodSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { shellBlocks } from "../static/docs/commands.ts";
import type { Written } from "../fixtures/machines/steady-writer.ts";
import { cliMain, onPath, runCommand, temporaryDirectory } from "./local-cluster.ts";
import { whyNoMachine } from "./offline-machine.ts";

const program = join(import.meta.dirname, "../fixtures/machines/main.ts");
const writer = join(import.meta.dirname, "steady-writer-program.ts");
const pageOrder = [
  "docs/cluster/machines.md",
  "docs/cluster/upgrade.md",
  "docs/cluster/replace.md",
  "docs/cluster/backups.md",
];
const missing = whyNoMachine() ?? (onPath("kubectl") ? undefined : "needs kubectl");

test.skipIf(missing !== undefined)(
  `the page about several machines works (${missing ?? "skipped without root or kubectl"})`,
  async () => {
    const home = temporaryDirectory("machines-manual");
    const env = { KEELSON_MACHINES: join(home, "machines"), KEELSON_RUNTIME: "hollow" };
    const lab = (...words: readonly string[]) => runCommand(process.execPath, [program, ...words], env);
    mkdirSync(join(home, "bin"));
    const command = join(home, "bin/keelson");
    writeFileSync(command, `#!/bin/sh\nexec '${process.execPath}' '${cliMain}' "$@"\n`);
    chmodSync(command, 0o755);
    const lines = { controlPlane: "", worker: "" };
    /** Substitutes the join command that was printed last. */
    const typed = (text: string): string =>
      text.replace(
        /^keelson join .*?(--certificate-key \S+)?( --node-name .*)?$/gm,
        (_, key?: string, more = "") => `${key === undefined ? lines.worker : lines.controlPlane}${more}`,
      );
    const type = async (name: string, text: string): Promise<void> => {
      const script = `set -e\nexport PATH=${home}/bin:$PATH\ncd ${home}\n${typed(text)}`;
      const ran = await lab("run", name, "bash", "-c", script);
      expect(ran.code, `${name}: ${text}\n${ran.out}${ran.err}`).toBe(0);
      for (const [line] of ran.out.matchAll(/keelson join \S+:\d+ --token.*/g))
        lines[line.includes("--certificate-key") ? "controlPlane" : "worker"] = line;
    };
    try {
      const pages = pageOrder.flatMap((page) =>
        shellBlocks().filter(({ place, machines }) => place.startsWith(page) && machines.length > 0),
      );
      for (const name of new Set(pages.flatMap(({ machines }) => machines)))
        if (name !== "replaced") await lab("on", name);
      let writing: ReturnType<typeof spawn> | undefined;
      let written = "";
      for (const { machines, text } of pages) {
        const names = machines.filter((name) => name !== "replaced");
        if (machines.includes("replaced")) {
          // The cluster is complete; the following steps remove machines.
          writing ??= spawn(process.execPath, [program, "run", "cp-3", process.execPath, writer], {
            env: { ...process.env, ...env },
            detached: true,
          });
          writing.stdout?.on("data", (part: Buffer) => (written += part.toString()));
          for (const name of names) await lab("lose", name);
          for (const name of names) await lab("on", name, "9");
        }
        if (/keelson backup/.test(text) && writing?.pid !== undefined) {
          process.kill(-writing.pid, "SIGTERM");
          await new Promise((resolve) => writing?.once("close", resolve));
          const { lost, errors, acknowledged } = JSON.parse(written) as Written;
          expect({ lost, errors }).toEqual({ lost: [], errors: [] });
          expect(acknowledged).toBeGreaterThan(50);
        }
        await Promise.all(names.map((name) => type(name, text)));
      }
      const nodes = await lab("run", "cp-2", "kubectl", "--kubeconfig=/etc/kubernetes/admin.conf", "get", "nodes");
      expect(nodes.out).toMatch(/cp-2 +Ready/);
    } finally {
      spawnSync(process.execPath, [program, "down"], { env: { ...process.env, ...env } });
    }
  },
  600_000,
);
