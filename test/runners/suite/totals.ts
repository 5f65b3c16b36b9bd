// Adds up the results of a test run, from vitest's JSON reports and from programs that count as one test each.
import { relative } from "node:path";
import { repository } from "../../static/docs/documents.ts";
import type { Verdict } from "../nightly/run-tier.ts";
import { allowedSkips } from "./allowed-skips.ts";

/** The part of vitest's JSON report that is read here. */
export type Report = {
  readonly testResults: readonly {
    readonly name: string;
    readonly message: string;
    readonly assertionResults: readonly {
      readonly status: string;
      readonly fullName: string;
      readonly failureMessages?: readonly string[];
    }[];
  }[];
};

/** Lines from the start and the end of a failure that are repeated at the end of the log. */
const headLines = 8;
const tailLines = 25;

export class Totals {
  readonly #isStrict: boolean;
  readonly #failures: string[] = [];
  #passed = 0;
  #skipped = 0;

  /** `isStrict`: a skipped test counts as failed unless `allowedSkips` names it. */
  constructor(isStrict: boolean) {
    this.#isStrict = isStrict;
  }

  /** A run that skipped all its tests is inconclusive. One that found no test has failed. */
  get verdict(): Verdict {
    if (this.#failures.length > 0) return "fail";
    if (this.#passed > 0) return "pass";
    return this.#skipped > 0 ? "inconclusive" : "fail";
  }

  pass(): void {
    this.#passed++;
  }

  fail(what: string, why: string): void {
    this.#failures.push(excerpt(`${what}\n${why}`));
  }

  /** `exitCode`: of the vitest process that wrote the report. */
  add(pass: string, report: Report, exitCode: number | null): void {
    const before = this.#failures.length;
    for (const { name, message, assertionResults } of report.testResults) {
      const file = relative(repository, name);
      if (message !== "") this.fail(file, message);
      for (const { status, fullName, failureMessages = [] } of assertionResults) {
        if (status === "passed") this.pass();
        else if (status === "failed") this.fail(`${file} > ${fullName}`, failureMessages.join("\n"));
        // After a failed hook vitest skips the tests of the file; the hook's failure is the one to read.
        else if (!this.#isStrict || message !== "" || isAllowedSkip(file, fullName)) this.#skipped++;
        else
          this.fail(
            `${file} > ${fullName}`,
            "skipped under CI: install what it needs (deploy/bootstrap/test-programs.cjs), or give the reason in test/runners/suite/allowed-skips.ts",
          );
      }
    }
    if (exitCode !== 0 && this.#failures.length === before) this.fail(pass, "an error was thrown outside any test");
  }

  /** The failures, and `N passed, N failed` as the last line. */
  summary(): string {
    const failures = this.#failures.map((failure) => `\nFAILED ${failure}\n`).join("");
    const skipped = this.#skipped > 0 ? `${this.#skipped} skipped\n` : "";
    return `${failures}\n${skipped}${this.#passed} passed, ${this.#failures.length} failed\n`;
  }
}

function isAllowedSkip(file: string, fullName: string): boolean {
  return allowedSkips.some((allowed) => allowed.file === file && allowed.name.test(fullName));
}

function excerpt(text: string): string {
  const lines = text.split("\n").filter((line) => !/^\s+at .*node_modules/.test(line));
  if (lines.length <= headLines + tailLines) return lines.join("\n");
  return [...lines.slice(0, headLines), "…", ...lines.slice(-tailLines)].join("\n");
}
