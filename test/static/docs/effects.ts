// The section of docs/start/differences.md about the effects of requests, generated from the list that the comparison
// with upstream checks.
import { listedDifferences } from "../../parity/api/effects/differences.ts";

const heading = "## Intended differences in the effects of requests\n";

/** The page with that section up to date. */
export function withEffects(page: string): string {
  const [before = "", after = ""] = page.split(heading);
  const reasons = new Set(listedDifferences.map(({ reason }) => `- ${reason}\n`));
  const section = `Every operation is [compared with kube-apiserver 1.34](../../test/parity/api/README.md#effects): its response, the objects afterwards, and what
webhooks and the audit log saw. Any difference in effects that is not listed here fails that comparison. \`npm run docs\` generates this section.

${[...reasons].join("")}`;
  return `${before}${heading}\n${section}${after.slice(after.indexOf("\n## "))}`;
}
