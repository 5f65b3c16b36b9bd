// The generated sections of docs/start/differences.md: about workloads, from the lists that the comparison with upstream
// checks, and about upstream's latest releases, from the table of their changes.
import { differences } from "../../parity/workloads/verdict.ts";
import { changes, type ExplainedChange } from "../../integration/releases/changes.ts";

const titles: Readonly<Record<keyof typeof differences, string>> = {
  pods: "Kubelet",
  workloads: "Controllers and scheduler",
  traffic: "Services, DNS, network policies and Ingress",
};

/** The page with those sections up to date. */
export function withDifferences(page: string): string {
  const withReleases = withSection(page, "## Changes of Kubernetes 1.35 to 1.37\n", releasesSection());
  return withSection(withReleases, "## Intended differences in pods, workloads and traffic\n", workloadsSection());
}

function withSection(page: string, heading: string, section: string): string {
  const [before = "", after = ""] = page.split(heading);
  const next = after.indexOf("\n## ");
  return `${before}${heading}\n${section}${next < 0 ? "" : after.slice(next)}`;
}

function releasesSection(): string {
  const { built, missing, untested, notApplicable } = changes;
  const totals = [
    `${built.length} are built and tested`,
    `${missing.length} are missing`,
    ...(untested.length === 0 ? [] : [`${untested.length} are not tested`]),
  ];
  return `Of the [changes in upstream's release notes](../../test/integration/releases/README.md) that a user can see, and the older features that are on by default,
${totals.join(", ")}, and ${notApplicable.length} do not apply. \`npm run docs\` generates this section.
${changesTable("Missing", missing)}${changesTable("Not tested", untested)}`;
}

function changesTable(title: string, rows: readonly ExplainedChange[]): string {
  if (rows.length === 0) return "";
  const lines = rows.map(
    ({ change, source, because }) => `| ${source.release} | ${change} | ${source.gate ?? ""} | ${because} |\n`,
  );
  return `\n### ${title}\n\n| Release | Upstream's behaviour | Feature gate | Reason |\n|---|---|---|---|\n${lines.join("")}`;
}

function workloadsSection(): string {
  const lists = Object.entries(titles).flatMap(([area, title]) => {
    const items = differences[area as keyof typeof differences].map(({ reason }) => `- ${reason}\n`);
    return items.length === 0 ? [] : `\n### ${title}\n\n${items.join("")}`;
  });
  return `[The same scenarios](../../test/parity/workloads/README.md) run on Keelson and on upstream Kubernetes 1.34 with real containers. Any
difference that is not listed here fails that comparison. \`npm run docs\` generates this section.
${lists.join("")}`;
}
