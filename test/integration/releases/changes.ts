// Reads changes.yaml, the table of upstream's changes since the release that the parity suites run.
import { readFileSync } from "node:fs";
import { parse } from "yaml";

export type Change = {
  readonly change: string;
  readonly source: { readonly release: string; readonly pulls?: readonly number[]; readonly gate?: string };
};

export type ExplainedChange = Change & { readonly because: string };

export type Changes = {
  /** `test` is a file, and a text in it that names the test. */
  readonly built: readonly (Change & { readonly test: readonly [file: string, name: string] })[];
  readonly missing: readonly ExplainedChange[];
  readonly untested: readonly ExplainedChange[];
  readonly notApplicable: readonly ExplainedChange[];
};

export const changes = parse(readFileSync(new URL("changes.yaml", import.meta.url), "utf8")) as Changes;
