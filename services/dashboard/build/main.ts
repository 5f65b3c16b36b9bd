// Builds the web application into the folder that the argument names. File names carry a hash of their content.
import { createHash } from "node:crypto";
import { globSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { rolldown } from "rolldown";

const web = join(import.meta.dirname, "../web");
const [, , folder, modulesFile] = process.argv;
if (folder === undefined) throw new Error("usage: main.ts FOLDER [FILE-FOR-THE-LIST-OF-MODULES]");

const bundle = await rolldown({
  input: { app: join(web, "main.tsx") },
  platform: "browser",
  transform: { jsx: "react-jsx", define: { "process.env.NODE_ENV": '"production"' } },
  logLevel: "silent",
});
const { output } = await bundle.generate({
  minify: true,
  entryFileNames: "[name]-[hash].js",
  chunkFileNames: "[name]-[hash].js",
});
await bundle.close();
const chunks = output.filter((file) => file.type === "chunk");

const files = new Map(chunks.map(({ fileName, code }) => [fileName, code]));
const add = (name: string, ending: string, content: string): string => {
  const fileName = `${name}-${createHash("sha256").update(content).digest("hex").slice(0, 8)}${ending}`;
  files.set(fileName, content);
  return fileName;
};
const read = (path: string): string => readFileSync(path, "utf8");
const libraryStyles = ["@xterm/xterm/css/xterm.css", "uplot/dist/uPlot.min.css"].map((name) =>
  createRequire(import.meta.url).resolve(name),
);
const styles = [...libraryStyles, ...globSync(join(web, "styles/*.css")).sort()].map(read).join("\n");
const page = read(join(web, "index.html"))
  .replace("{{script}}", chunks.find(({ isEntry }) => isEntry)?.fileName ?? "")
  .replace("{{styles}}", add("app", ".css", styles))
  .replace("{{icon}}", add("icon", ".svg", read(join(web, "icon.svg"))));
files.set("index.html", page);

// The bundled libraries' licences ask that their texts go with them.
const packages = new Set(
  chunks.flatMap(({ moduleIds }) => moduleIds.flatMap((id) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(id) ?? [])),
);
const licences = [...packages]
  .sort()
  .flatMap((path) =>
    globSync(join(path, "LICENSE*")).map((file) => `${path.split("node_modules/").at(-1)}\n\n${read(file)}`),
  );
files.set("licenses.txt", licences.join("\n\n"));
if (modulesFile !== undefined)
  writeFileSync(
    modulesFile,
    JSON.stringify([...packages].map((path) => path.slice(path.indexOf("node_modules/"))).sort()),
  );

// A server that starts meanwhile never reads half a build.
const draft = `${folder}-${process.pid}`;
mkdirSync(draft, { recursive: true });
for (const [name, content] of files) writeFileSync(join(draft, name), content);
rmSync(folder, { recursive: true, force: true });
renameSync(draft, folder);
