// Checks that the npm scripts, `keelson` sub-commands, files and link targets in every Markdown file exist, and that every
// package has a README that says where its tests are.
import { readdirSync, readFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { expect, test } from "vitest";
import { isFile, namesPath, packages, pathExists, readDocuments, repository } from "./documents.ts";
import { commandSections } from "./flags.ts";

const documents = readDocuments();
const manifest = JSON.parse(readFileSync(join(repository, "package.json"), "utf8")) as {
  readonly scripts: Readonly<Record<string, string>>;
};

test("every npm script that is named exists", () => {
  const named = documents.flatMap(({ path, spans, lines }) =>
    [...spans, ...lines].flatMap((code) => scriptsIn(code).map((script) => ({ path, script }))),
  );
  expect(named.length).toBeGreaterThan(5);
  expect(named.filter(({ script }) => !Object.hasOwn(manifest.scripts, script))).toEqual([]);
});

test("every npm script leads to a program that exists", () => {
  const run = readFileSync(join(repository, "deploy/bootstrap/run.cjs"), "utf8");
  const handedOver = [...run.matchAll(/join\(root, "([^"]+)"\)/g)].map((match) => match[1] ?? "");
  const direct = Object.values(manifest.scripts).flatMap((script) =>
    script.split(" ").filter((word) => /\//.test(word)),
  );
  expect(handedOver.length).toBeGreaterThan(3);
  expect([...handedOver, ...direct].filter((path) => !isFile(path))).toEqual([]);
  const forwarded = Object.values(manifest.scripts).flatMap((script) => /run\.cjs (\w+)/.exec(script)?.[1] ?? []);
  expect(forwarded.filter((name) => !new RegExp(`^  ${name}: \\(`, "m").test(run))).toEqual([]);
});

test("every keelson sub-command that is named exists", () => {
  // `help` is handled before the catalogue of commands is consulted.
  const known = [...commandSections.keys(), "help"];
  const named = documents.flatMap(({ path, spans, lines }) =>
    [...spans, ...lines].flatMap((code) => commandsIn(code).map((words) => ({ path, words }))),
  );
  expect(named.length).toBeGreaterThan(5);
  // `keelson token` stands for all commands that begin so.
  const isKnown = (words: string): boolean =>
    known.some((name) => `${words} `.startsWith(`${name} `) || name.startsWith(`${words} `));
  expect(named.filter(({ words }) => !isKnown(words))).toEqual([]);
});

/** Folders of a data directory, and placeholders of task guides. */
const notInTheRepository: ReadonlySet<string> = new Set([
  ...["wal/", "data/", "pki/", "fixtures/", "damaged/"],
  ...["yourkind/plan.ts", "yourkind/controller.ts", "format-N/", "release-VERSION/"],
]);

test("every file and folder that is named exists", () => {
  const named = documents.flatMap(({ path, spans }) =>
    spans.filter((code) => namesPath(code) && !notInTheRepository.has(code)).map((code) => ({ path, code })),
  );
  expect(named.length).toBeGreaterThan(100);
  expect(named.filter(({ path, code }) => !pathExists(path, code))).toEqual([]);
});

test("every link leads to a file", () => {
  const links = documents.flatMap(({ path, links: targets }) => targets.map((target) => ({ path, target })));
  expect(links.filter(({ path, target }) => !isFile(join(dirname(path), target)))).toEqual([]);
});

test("every link to a section finds its heading", () => {
  const links = documents.flatMap(({ path, sectionLinks }) => sectionLinks.map((target) => ({ path, target })));
  const isFound = ({ path, target }: (typeof links)[number]): boolean => {
    const [file = "", anchor = ""] = target.split("#");
    const page = file === "" ? path : join(dirname(path), file);
    return documents.some((document) => document.path === page && document.anchors.includes(anchor));
  };
  expect(links.length).toBeGreaterThan(20);
  expect(links.filter((link) => !isFound(link))).toEqual([]);
});

test("every package has a README", () => {
  expect(packages().length).toBeGreaterThan(15);
  expect(packages().filter((path) => !isFile(`${path}/README.md`))).toEqual([]);
});

test("every package's README has a section that says where its tests are", () => {
  const namesTests = (path: string): boolean => {
    const section = /^## Tests\n([^]*?)(?=^## |(?![^]))/m.exec(
      readFileSync(join(repository, path, "README.md"), "utf8"),
    );
    // The test above on files and folders checks that what it names exists.
    return /`[^`]*(?:\.test\.ts|test\/|npm run unit -- )[^`]*`/.test(section?.[1] ?? "");
  };
  expect(packages().filter((path) => !namesTests(path))).toEqual([]);
});

test("the README of each subsystem links to all of its packages", () => {
  const isLinked = (path: string): boolean =>
    documents.some(
      (document) =>
        document.path === `${dirname(path)}/README.md` && document.links.includes(`${basename(path)}/README.md`),
    );
  expect(packages().filter((path) => path.startsWith("libs/") && !isLinked(path))).toEqual([]);
});

const testGroups = ["fixtures", "integration", "interop", "judges", "runners", "static"].map((name) => `test/${name}`);

test.each(["test", ...testGroups])("%s/README.md names every folder beside it", (parent) => {
  const named = documents.find(({ path }) => path === `${parent}/README.md`)?.spans ?? [];
  const folders = readdirSync(join(repository, parent), { withFileTypes: true })
    .filter((entry) => entry.isDirectory() && entry.name !== "node_modules")
    .map(({ name }) => `${name}/`);
  expect(folders.filter((folder) => !named.includes(folder))).toEqual([]);
});

/** `npm start` and `npm test` are short for their scripts. */
function scriptsIn(code: string): string[] {
  const found = [...code.matchAll(/\bnpm (?:run (?:--silent )?([a-z][\w:-]*)|(start|test)\b)/g)];
  return found.map((match) => match[1] ?? match[2] ?? "");
}

/** The sub-command's words behind `keelson`, as far as they are words. */
function commandsIn(code: string): string[] {
  return [...code.matchAll(/(?:^|npx |\s)keelson ((?:[a-z][a-z|-]* ?)+)/g)].flatMap((match) =>
    alternatives(match[1] ?? ""),
  );
}

/** `stop|start NAME` → `stop`, `start`; flags and arguments are left out. */
function alternatives(code: string): string[] {
  const words = code.split(" ").filter((word) => /^[a-z][a-z|-]*$/.test(word));
  const [first = "", ...rest] = words;
  return first.split("|").map((word) => [word, ...rest].join(" "));
}
