// Proves `keelson chaos operator` on an operator in Go: each planted bug is found within five minutes, by a fault that
// can show it, and the correct operator gives no report. Arguments name the bugs to try, `bugs` for all, or `correct`.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseFlags } from "@keelson/process";
import { ownModulesFlag } from "@keelson/supervisor";
import { cliMain, onPath, runCommand } from "../../../e2e/local-cluster.ts";

type Report = {
  readonly findings: readonly {
    readonly faults: readonly { readonly fault: string }[];
    readonly differences: readonly { readonly object: string; readonly field: string }[];
  }[];
  readonly seeds: number;
  readonly runs: number;
  readonly injected: Readonly<Record<string, number>>;
  readonly notes: readonly string[];
};

/** By bug: the faults that can show it, and the damage that it does. */
const bugs: Readonly<Record<string, readonly [fault: RegExp, damage: RegExp]>> = {
  "secret-pair": [/^(?:kill|lost-response|store-leader)/, /^secrets default\/shop-client/],
  "restart-on-edit": [/^(?:kill|lost-response|store-leader)/, /^deployments.*example.com\/config/],
  "finalizer-first": [
    /^(?:kill|lost-response|store-leader|conflict)/,
    /^persistentvolumeclaims|^configmaps default\/databases/,
  ],
  "stale-deletion": [/^stale/, /^persistentvolumeclaims/],
  "stale-scale-down": [/^stale/, /^persistentvolumeclaims/],
  "immutable-settings": [/^skip/, /^configmaps default\/shop-config/],
  "duplicate-backup": [/^(?:lag|skip|stale)/, /^jobs/],
  "error-is-final": [/^lost-response/, /status\.phase/],
  "ignored-conflict": [/^conflict/, /^configmaps default\/databases/],
  "ignored-list-error": [/^store-leader/, /^persistentvolumeclaims/],
};

const secondsMax = 300;
const parsed = parseFlags(
  {
    operator: { kind: "string", default: undefined, help: "the operator's binary; by default it is built" },
    workers: { kind: "int", default: 4, min: 1, help: "of each search" },
    seeds: { kind: "int", default: 200, min: 1, help: "for the correct operator" },
  },
  { argv: process.argv.slice(2) },
);
if (!parsed.ok) throw new Error(parsed.problems.join("; "));
const { values, positional } = parsed;
const scratch = mkdtempSync(join(tmpdir(), "keelson-planted-"));
try {
  const operator = values.operator ?? (await build());
  const wanted = positional.length > 0 ? positional : ["bugs", "correct"];
  for (const name of wanted.flatMap((word) => (word === "bugs" ? Object.keys(bugs) : [word]))) {
    const began = performance.now();
    const report = await search(operator, name);
    const seconds = Math.round((performance.now() - began) / 1000);
    const { isGood, text } = name === "correct" ? judgeCorrect(report) : judgeBug(name, report, seconds);
    if (!isGood) process.exitCode = 1;
    const lines = [
      `${isGood ? "ok  " : "FAIL"} ${name}: ${seconds} s, ${report.seeds} seeds, ${report.runs} runs: ${text}`,
      ...report.notes,
    ];
    process.stdout.write(`${lines.join("\n     ")}\n`);
  }
} finally {
  rmSync(scratch, { recursive: true, force: true });
}

async function build(): Promise<string> {
  const go = ["go", "/usr/local/go/bin/go"].find(onPath);
  if (go === undefined) throw new Error("Go is not installed");
  const program = join(scratch, "database-operator");
  const { code, err } = await runCommand(go, ["build", "-C", import.meta.dirname, "-trimpath", "-o", program, "."]);
  if (code !== 0) throw new Error(err);
  return program;
}

async function search(operator: string, name: string): Promise<Report> {
  const flags = [
    `--scenario=${join(import.meta.dirname, "scenario.yaml")}`,
    `--workers=${values.workers}`,
    `--report-dir=${scratch}`,
  ];
  const seeds = name === "correct" ? [`--seeds=${values.seeds}`] : [];
  const args = [ownModulesFlag, cliMain, "chaos", "operator", ...flags, ...seeds, "--json", "--", operator];
  const { code, out, err } = await runCommand(process.execPath, args, { PLANTED_BUG: name === "correct" ? "" : name });
  if (code !== 0 && code !== 1) throw new Error(`${name}: ${err}`);
  return JSON.parse(out) as Report;
}

type Verdict = { readonly isGood: boolean; readonly text: string };

function judgeBug(name: string, { findings: [finding] }: Report, seconds: number): Verdict {
  const expected = bugs[name];
  if (finding === undefined || expected === undefined) return { isGood: false, text: "not found" };
  const faults = finding.faults.map(({ fault }) => fault);
  const differences = finding.differences.map(({ object, field }) => `${object} ${field}`.trim());
  const damage = differences.find((text) => expected[1].test(text));
  const isGood = seconds <= secondsMax && damage !== undefined && faults.some((fault) => expected[0].test(fault));
  return { isGood, text: `${faults.join(",")} -> ${damage ?? differences.join("; ")}` };
}

function judgeCorrect({ findings, injected }: Report): Verdict {
  if (findings.length > 0) return { isGood: false, text: JSON.stringify(findings) };
  const counts = Object.entries(injected).map(([name, count]) => `${count} ${name}`);
  const classes = ["kill", "stale", "lag", "skip", "lost-response", "conflict", "store-leader"];
  return { isGood: classes.every((name) => name in injected), text: `no report after ${counts.join(", ")}` };
}
