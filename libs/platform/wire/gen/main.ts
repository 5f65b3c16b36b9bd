// Turns proto/**/*.proto into libs/platform/wire/src/gen/*.ts: one module per proto package with a type and a codec per
// message, a constant per enum and method descriptors per service, and the table behind the JSON gateway. Run `npm run gen` after changing a .proto;
// a test fails when the output is stale.
import { readdirSync, readFileSync, writeFileSync, mkdirSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { fileURLToPath } from "node:url";
import protobuf from "protobufjs";
import { emitDescriptors, etcdFiles, externalFiles } from "./emit-descriptors.ts";
import { emitFileDescriptors } from "./emit-file-descriptors.ts";
import { emitJsonTable } from "./emit-json.ts";
import { emitPackage } from "./emit.ts";

const repository = join(dirname(fileURLToPath(import.meta.url)), "../../../..");
const protoDirectory = join(repository, "proto");

/** Generated file names and texts, relative to the repository, except for the file that needs protoc. */
export function generate(): Map<string, string> {
  const packages = new Map<string, protobuf.NamespaceBase[]>();
  const root = new protobuf.Root();
  const externalPackages = new Set<string | undefined>();
  for (const file of protoFiles(protoDirectory)) {
    const parsed = protobuf.parse(readFileSync(join(protoDirectory, file), "utf8"), root, { keepCase: true });
    if (externalFiles.includes(file)) externalPackages.add(parsed.package);
  }
  root.resolveAll();
  collectPackages(root, packages);
  const files = new Map<string, string>();
  for (const [name, namespaces] of packages) {
    const text = emitPackage(name, namespaces, { moduleOf, isExternal: externalPackages.has(name) });
    files.set(`libs/platform/wire/src/gen/${moduleOf(name)}.ts`, text);
  }
  files.set("libs/platform/wire/src/gen/json-table.ts", emitJsonTable(packages));
  files.set(
    "libs/platform/wire/src/gen/descriptors.ts",
    emitDescriptors(protoDirectory, "externalApis", externalFiles),
  );
  files.set("libs/platform/wire/src/gen/etcd-descriptors.ts", emitDescriptors(protoDirectory, "etcdApi", etcdFiles));
  return files;
}

function moduleOf(packageName: string): string {
  return packageName.replaceAll(".", "-");
}

function protoFiles(directory: string): string[] {
  return readdirSync(directory, { recursive: true, encoding: "utf8" })
    .filter((name) => name.endsWith(".proto"))
    .sort();
}

function collectPackages(namespace: protobuf.NamespaceBase, into: Map<string, protobuf.NamespaceBase[]>): void {
  const holdsDefinitions = namespace.nestedArray.some((item) => !isPlainNamespace(item));
  const name = namespace.fullName.replace(/^\./, "");
  if (holdsDefinitions && name !== "") into.set(name, [...(into.get(name) ?? []), namespace]);
  for (const item of namespace.nestedArray) {
    if (isPlainNamespace(item)) collectPackages(item as protobuf.Namespace, into);
  }
}

function isPlainNamespace(item: protobuf.ReflectionObject): boolean {
  return item instanceof protobuf.Namespace && !(item instanceof protobuf.Type) && !(item instanceof protobuf.Service);
}

if (import.meta.main) {
  const files = generate().set("libs/platform/wire/src/gen/file-descriptors.ts", emitFileDescriptors(protoDirectory));
  for (const [path, text] of files) {
    const target = join(repository, path);
    mkdirSync(dirname(target), { recursive: true });
    writeFileSync(target, text);
    process.stdout.write(`${relative(process.cwd(), target)}\n`);
  }
}
