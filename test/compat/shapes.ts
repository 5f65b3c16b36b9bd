// The types that users' programs depend on, as lines of text: those of the npm package's libraries, and the JSON that commands
// print. The compiler resolves them, so a line names a path and a kind of value, and no internal name of a type.
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { isCallExpression, type Node, type SourceFile } from "typescript/ast";
import { API, type Checker, SymbolFlags } from "typescript/sync";
import { must } from "@keelson/base";
import { linesOfType } from "./type-lines.ts";

/** Both map a name to a file, from the root of the checkout. */
export type ShapeSources = Readonly<Record<"libraries" | "commands", Readonly<Record<string, string>>>>;

const jsonCommands = {
  why: "services/cli/src/commands/history/why.ts",
  undo: "services/cli/src/commands/history/undo.ts",
  plan: "services/cli/src/commands/plan.ts",
  status: "services/cli/src/show-status.ts",
};

/** In those files, these functions print their first argument. */
const printers: ReadonlySet<string> = new Set(["output.json", "JSON.stringify", "statusJson"]);

export function shapesOf(root: string, { libraries, commands }: ShapeSources = sourcesOf(root)): readonly string[] {
  const folder = mkdtempSync(join(tmpdir(), "keelson-shapes-"));
  const config = join(folder, "tsconfig.json");
  const own = join(import.meta.dirname, "../..");
  const compilerOptions = { types: ["node"], typeRoots: [join(own, "node_modules/@types")] };
  const files = [...Object.values(libraries), ...Object.values(commands)].map((file) => join(root, file));
  writeFileSync(config, JSON.stringify({ extends: join(own, "tsconfig/base.json"), compilerOptions, files }));
  const api = new API({ cwd: root });
  try {
    const project = api.createSnapshot({ openProjects: [config] }).getConfiguredProject(config);
    const { program, checker } = must(project, "the compiler opens the project");
    const source = (file: string): SourceFile => must(program.getSourceFile(join(root, file)), `${file} is compiled`);
    return [
      ...Object.entries(libraries).flatMap(([name, file]) => libraryLines(checker, name, source(file))),
      ...Object.entries(commands).flatMap(([name, file]) => commandLines(checker, name, source(file))),
    ];
  } finally {
    api.close();
    rmSync(folder, { recursive: true });
  }
}

function sourcesOf(root: string): ShapeSources {
  const { exports = {} } = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as {
    readonly exports?: Readonly<Record<string, { readonly types?: string }>>;
  };
  const libraries = Object.entries(exports).flatMap(([subpath, { types }]) =>
    types === undefined ? [] : [[join("keelson", subpath), types.replace(/^\.\/dist\/(.*)\.d\.ts$/, "$1.ts")] as const],
  );
  const commands = Object.entries(jsonCommands).filter(([, file]) => existsSync(join(root, file)));
  return { libraries: Object.fromEntries(libraries), commands: Object.fromEntries(commands) };
}

/** The fields of an exported type are listed where a function takes or returns it. */
function libraryLines(checker: Checker, library: string, entry: SourceFile): readonly string[] {
  return checker
    .getExportsOfModule(must(checker.getSymbolAtLocation(entry), "an entry is a module"))
    .flatMap((name) => {
      const path = `type ${library} ${name.name}`;
      const symbol = (name.flags & SymbolFlags.Alias) === 0 ? name : checker.getAliasedSymbol(name);
      const type = (symbol.flags & SymbolFlags.Value) === 0 ? undefined : checker.getTypeOfSymbol(symbol);
      return [path, ...(type === undefined ? [] : linesOfType(checker, type, path))];
    });
}

function commandLines(checker: Checker, command: string, source: SourceFile): readonly string[] {
  const lines: string[] = [];
  const visit = (node: Node): void => {
    const isPrinter = isCallExpression(node) && printers.has(node.expression.getText(source));
    const printed = isPrinter ? node.arguments[0] : undefined;
    const type = printed === undefined ? undefined : checker.getTypeAtLocation(printed);
    if (type !== undefined) lines.push(...linesOfType(checker, type, `json ${command} $`));
    node.forEachChild(visit);
  };
  visit(source);
  return lines;
}
