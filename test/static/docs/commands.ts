// The manual's shell blocks as data. test/e2e/manual.test.ts executes those labelled `sh run` on one cluster, in the page
// order below, and those labelled `sh run last` after all others.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { readDocuments, repository } from "./documents.ts";

export type ShellBlock = {
  /** File and line, such as `docs/start/quick-start.md:12`. */
  readonly place: string;
  /** What follows `sh` on the opening line, such as `run last`. */
  readonly label: string;
  readonly isRun: boolean;
  readonly isLast: boolean;
  /** The machines in a label such as `sh on cp-1`. The page's own test executes the block on them. */
  readonly machines: readonly string[];
  /** Why no test executes the block, from a comment `<!-- Not run by a test: REASON -->` on the line before it. */
  readonly whyNotRun: string | undefined;
  readonly text: string;
};

const firstPages = ["docs/start/quick-start.md", "docs/history/history.md", "docs/cluster/local.md"];

export function shellBlocks(): readonly ShellBlock[] {
  const pages = readDocuments().map(({ path }) => path);
  const manual = pages.filter((path) => path === "README.md" || path.startsWith("docs/"));
  const order = [...firstPages, ...manual.filter((path) => !firstPages.includes(path))];
  const blocks = order.flatMap((path) => blocksOf(path, readFileSync(join(repository, path), "utf8")));
  return [...blocks.filter(({ isLast }) => !isLast), ...blocks.filter(({ isLast }) => isLast)];
}

/** The shell blocks of one page, in their order. */
export function blocksOf(path: string, page: string): readonly ShellBlock[] {
  return [...page.matchAll(/^```sh([^\n]*)\n([\s\S]*?)^```/gm)].map((match) => {
    const [, label = "", text = ""] = match;
    const linesBefore = page.slice(0, match.index).split("\n");
    return {
      place: `${path}:${linesBefore.length}`,
      label: label.trim(),
      isRun: label.startsWith(" run"),
      isLast: label === " run last",
      machines: label.startsWith(" on ") ? label.slice(" on ".length).split(" ") : [],
      whyNotRun: /^<!-- Not run by a test: (\S.*) -->$/.exec(linesBefore.at(-2) ?? "")?.[1],
      text,
    };
  });
}

/** A block's commands, with continued lines joined and without comments and `npx`. */
export function commandsOf(text: string): readonly string[] {
  return text
    .replaceAll(/\\\n\s*/g, "")
    .split("\n")
    .map((line) =>
      line
        .replace(/(^|\s+)#.*$/, "")
        .replace(/^npx /, "")
        .trim(),
    )
    .filter((line) => line !== "");
}
