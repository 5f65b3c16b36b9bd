// Proves that the manual works as it is written: runs its commands one after another, as a person who reads it would.
import { chmodSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { shellBlocks } from "../static/docs/commands.ts";
import { repository } from "../static/docs/documents.ts";
import { cliMain, onPath, processesOf, runCommand, temporaryDirectory } from "./local-cluster.ts";

/** Where a command of the manual starts a cluster, a small one will do. */
const small = `--port-base=28200 --nats-servers=0 --apiservers=1 --schedulers=1 --controller-managers=1 --nodes=1`;

/** The README plans a folder of manifests, which a reader would have. */
const readersManifest = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: settings}\ndata: {color: blue}\n";

test.skipIf(!onPath("kubectl") || !onPath("etcdctl"))(
  "the commands of the manual work (skipped without kubectl and etcdctl)",
  async () => {
    const home = temporaryDirectory("manual");
    const programs = join(home, "bin");
    mkdirSync(programs);
    writeFileSync(
      join(programs, "keelson"),
      `#!/bin/sh
case "$1 $2" in "up "*) set -- "$@" ${small} ;; "store up") set -- "$@" --port-base=28400 ;; esac
export NODE_COMPILE_CACHE='${join(repository, "node_modules/.cache/node")}'
exec '${process.execPath}' '${cliMain}' "$@"\n`,
    );
    chmodSync(join(programs, "keelson"), 0o755);
    mkdirSync(join(home, "manifests"));
    writeFileSync(join(home, "manifests/settings.yaml"), readersManifest);
    const script = shellBlocks()
      .filter(({ isRun }) => isRun)
      // The README and the quick start have the same block that starts the cluster, and it can start only once.
      .filter(({ text }, i, all) => all.findIndex((earlier) => earlier.text === text) === i)
      .map(({ place, text }) => `echo "== ${place}"\n${text}`)
      .join("\n");
    try {
      const ran = await runCommand("bash", ["-e", "-o", "pipefail", "-c", `cd ${home}\nexec 2>&1\n${script}`], {
        PATH: `${programs}:${process.env["PATH"] ?? ""}`,
      });
      expect(ran.code, ran.out.split("\n").slice(-30).join("\n")).toBe(0);
      expect(ran.out).toContain("deployment.apps/web created");
      expect(processesOf(join(home, ".keelson"))).toEqual([]);
    } finally {
      await runCommand(join(programs, "keelson"), ["down", "--data-dir", join(home, ".keelson")]);
      rmSync(home, { recursive: true, force: true });
    }
  },
  240_000,
);
