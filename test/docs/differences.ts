// The section of docs/start/differences.md about workloads, generated from the lists that the comparison with upstream checks.
import { differences } from "../parity/workloads/verdict.ts";

const heading = "## Intended differences in pods, workloads and traffic\n";
const titles: Readonly<Record<keyof typeof differences, string>> = {
  pods: "Kubelet",
  workloads: "Controllers and scheduler",
  traffic: "Services, DNS, network policies and Ingress",
};

/** The page with that section up to date. */
export function withDifferences(page: string): string {
  const [before = "", after = ""] = page.split(heading);
  const next = after.indexOf("\n## ");
  return `${before}${heading}\n${section()}${next < 0 ? "" : after.slice(next)}`;
}

function section(): string {
  const lists = Object.entries(titles).flatMap(([area, title]) => {
    const items = differences[area as keyof typeof differences].map(({ reason }) => `- ${reason}\n`);
    return items.length === 0 ? [] : `\n### ${title}\n\n${items.join("")}`;
  });
  return `[The same scenarios](../../test/parity/workloads/README.md) run on Keelson and on upstream Kubernetes 1.34 with real containers. Any
difference that is not listed here fails that comparison. \`npm run docs\` generates this section.
${lists.join("")}`;
}
