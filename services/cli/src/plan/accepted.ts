// Reads the consequences that the user accepts. A workflow can accept all of one reason, and a pull request only single ones.
import { documentText } from "@keelson/base";
import { problemWithAcceptance } from "@keelson/plan";
import type { PlanRun } from "./flags.ts";
import { invalid, readInput } from "./manifest-files.ts";

/** Returns the names in `--accept` and `--accept-from`. Throws AppError `plan.invalid`. */
export async function acceptedBy({
  accept,
  "accept-from": file,
}: Pick<PlanRun["values"], "accept" | "accept-from">): Promise<readonly string[]> {
  if (file === "-") throw invalid("--accept-from takes a file, because standard input may hold the manifests");
  const text = file === undefined ? "" : documentText(await readInput(file));
  if (text === undefined) throw invalid(`${file} is neither UTF-8 nor UTF-16`);
  const names = [...accept, ...acceptedIn(text)];
  const problem = names.map(problemWithAcceptance).find((one) => one !== undefined);
  if (problem !== undefined) throw invalid(problem);
  return names;
}

/** Returns the names in the `Plan-Accept:` lines of a description. Reviewers do not see an HTML comment, so that accepts nothing. */
export function acceptedIn(description: string): readonly string[] {
  const lines = description.replaceAll(/<!--.*?(?:-->|$)/gs, "").matchAll(/^[-* \t`]*Plan-Accept:([^`\r\n]*)/gim);
  const names = [...lines].map(([, name = ""]) => name.trim());
  const broad = names.find((name) => !name.includes(":"));
  if (broad !== undefined) throw invalid(`Plan-Accept: "${broad}" names no object; write REASON:[NAMESPACE/]KIND/NAME`);
  return names;
}
