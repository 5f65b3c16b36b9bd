// The manual's two consumers of NATS, as mirrors of the chaos scenario for the feed. They are killed to be stopped.
import { type ChildProcess, spawn } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { JsonObject } from "@keelson/api";
import type { Mirror } from "../../chaos/checkers/mirrors.ts";
import { endProcess } from "../harness/end-process.ts";
import type { UserProject } from "./user-project.ts";

type Example = {
  readonly name: string;
  readonly command: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  /** What it prints after it has noticed a gap. */
  readonly gapText: string;
};

export function manualMirrors({ folder }: UserProject, urls: readonly string[]): readonly Mirror[] {
  const examples: readonly Example[] = [
    // It passes over a snapshot that it does not need, so it prints one only after a gap.
    {
      name: "the manual's mirror in TypeScript",
      command: [process.execPath, "../nats-mirror.mts"],
      env: { NATS_URL: urls.join(",") },
      gapText: " snapshot ",
    },
    {
      name: "the manual's mirror in Python",
      command: ["python3", "../mirror.py", ...urls],
      env: { PYTHONPATH: join(folder, "python") },
      gapText: "gap before message",
    },
  ];
  return examples.map((example) => mirrorOf(example, mkdtempSync(join(folder, "mirror-"))));
}

function mirrorOf({ name, command: [program = "", ...words], env, gapText }: Example, cwd: string): Mirror {
  const file = join(cwd, "mirror.json");
  const violations: string[] = [];
  let child: ChildProcess | undefined;
  let gaps = 0;
  return {
    name,
    start: () => {
      const started = spawn(program, words, {
        cwd,
        env: { ...process.env, ...env },
        stdio: ["ignore", "pipe", "pipe"],
      });
      let lastOutput = "";
      for (const output of [started.stdout, started.stderr])
        output.setEncoding("utf8").on("data", (text: string) => {
          if (text.includes(gapText)) gaps++;
          lastOutput = (lastOutput + text).slice(-1_000);
        });
      started.on("close", (code) => code === null || violations.push(`it has exited with ${code}: ${lastOutput}`));
      child = started;
    },
    stop: async () => child && endProcess(child, "SIGKILL", 1_000),
    objects: () => (existsSync(file) ? Object.values<JsonObject>(JSON.parse(readFileSync(file, "utf8")).objects) : []),
    gaps: () => gaps,
    violations: () => violations,
  };
}
