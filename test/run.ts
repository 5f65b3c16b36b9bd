// `npm test`: runs the tests that KEELSON_TESTS selects (test/runners/suite/selections.ts) and ends with `N passed, N failed`. With
// arguments, only the tests of CI that vitest finds by them run. With CI=true a skipped test fails the run unless it is listed.
import { spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { exitCodes } from "./runners/nightly/run-tier.ts";
import { type Selection, selections } from "./runners/suite/selections.ts";
import { type Report, Totals } from "./runners/suite/totals.ts";

const filters = process.argv.slice(2);
const wanted = (process.env["KEELSON_TESTS"] || (filters.length > 0 ? "all" : "quick")).toLowerCase();
const selection: Selection | undefined = Object.entries(selections).find(([name]) => name === wanted)?.[1];
if (selection === undefined) {
  process.stderr.write(`KEELSON_TESTS is "${wanted}"; it must be one of ${Object.keys(selections).join(", ")}\n`);
  process.exit(1);
}

const totals = new Totals(/^(true|1)$/i.test(process.env["CI"] ?? ""));
const scratch = mkdtempSync(join(tmpdir(), "keelson-test-"));
for (const [i, { name, args }] of selection.passes.entries()) {
  const report = join(scratch, `${i}.json`);
  const reporters = ["--reporter=default", "--reporter=json", `--outputFile.json=${report}`];
  const chosen = filters.length === 0 ? [] : [...filters, "--passWithNoTests"];
  const exitCode = run(name, "vitest", ["run", ...args, ...reporters, ...chosen]);
  if (existsSync(report)) totals.add(name, JSON.parse(readFileSync(report, "utf8")) as Report, exitCode);
  else totals.fail(name, "vitest ended without a report");
}
rmSync(scratch, { recursive: true, force: true });
for (const { name, args } of filters.length === 0 ? selection.programs : []) {
  if (run(name, process.execPath, args) === 0) totals.pass();
  else totals.fail(name, "see its output above");
}
process.stdout.write(totals.summary());
process.exitCode = exitCodes[totals.verdict];

function run(name: string, command: string, args: readonly string[]): number | null {
  process.stdout.write(`\n== ${name}\n`);
  const startedMs = performance.now();
  const { status } = spawnSync(command, args, { stdio: ["ignore", "inherit", "inherit"] });
  process.stdout.write(`== ${name}: ${Math.round((performance.now() - startedMs) / 1_000)} s\n`);
  return status;
}
