// The public interfaces, as sorted lines of text: commands, flags, gRPC and event log messages, kinds, metrics and
// package exports.
import { execFileSync } from "node:child_process";
import { globSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import protobuf from "protobufjs";
import { exportsOf } from "./exports.ts";

export function surfaceOf(root: string): readonly string[] {
  const parts = [commands, protos, kinds, metrics, functions];
  return [...new Set(parts.flatMap((part) => part(root)))].sort();
}

/** What `then` had and `now` lacks. A function may need fewer arguments and take more. */
export function missing(then: readonly string[], now: readonly string[]): readonly string[] {
  const known = new Set(now);
  const functionsNow = new Map(now.map(splitCounts));
  return then.filter((line) => {
    if (known.has(line)) return false;
    const [name, counts] = splitCounts(line);
    const [needed = 0, taken = Infinity] = numbers(counts);
    const [neededNow = Infinity, takenNow = Infinity] = numbers(functionsNow.get(name) ?? "");
    return neededNow > needed || takenNow < taken;
  });
}

function splitCounts(line: string): readonly [name: string, counts: string] {
  const [, name = line, counts = ""] = /^(export .* function \w+) (\d+\.\.\d*)$/.exec(line) ?? [];
  return [name, counts];
}

function numbers(counts: string): readonly number[] {
  return counts.split("..").flatMap((word) => (word === "" ? [] : [Number(word)]));
}

function commands(root: string): readonly string[] {
  const env = { ...process.env, NODE_COMPILE_CACHE: join(root, "node_modules/.cache/node") };
  const help = (main: string, words: readonly string[]): string =>
    execFileSync(process.execPath, [join(root, main), ...words, "--help"], { encoding: "utf8", cwd: root, env });
  const flags = (command: string, text: string): readonly string[] =>
    [...text.matchAll(/^ +(--[a-z][a-z0-9-]*)/gm)].map(([, flag]) => `flag ${command} ${flag}`);
  const cli = "services/cli/src/main.ts";
  const names = [...help(cli, []).matchAll(/^ {2}([a-z]+(?: [a-z]+)*) {2}/gm)].map(([, name = ""]) => name);
  return [
    ...names.flatMap((name) => [
      `command keelson ${name}`,
      // The tools' own help would be theirs.
      ...(["kubectl", "etcdctl", "crictl"].includes(name) ? [] : flags(`keelson ${name}`, help(cli, name.split(" ")))),
    ]),
    ...globSync("services/*/src/main.ts", { cwd: root })
      .filter((main) => main !== cli)
      .flatMap((main) => flags(main.split("/")[1] as string, help(main, []))),
  ];
}

function protos(root: string): readonly string[] {
  const all = new protobuf.Root();
  // What containers' runtimes and others define is theirs to keep.
  for (const file of globSync("proto/{etcd,keelson}/**/*.proto", { cwd: root }))
    protobuf.parse(readFileSync(join(root, file), "utf8"), all, { keepCase: true });
  const lines: string[] = [];
  const visit = (scope: protobuf.NamespaceBase): void => {
    for (const entry of scope.nestedArray) {
      const name = entry.fullName.slice(1);
      if (entry instanceof protobuf.Type)
        for (const { id, type, name: field } of entry.fieldsArray) lines.push(`message ${name} ${id} ${type} ${field}`);
      if (entry instanceof protobuf.Enum)
        for (const [word, value] of Object.entries(entry.values)) lines.push(`enum ${name} ${value} ${word}`);
      if (entry instanceof protobuf.Service)
        for (const { name: method, requestType, responseType } of entry.methodsArray)
          lines.push(`rpc ${name}/${method} ${requestType} ${responseType}`);
      if (entry instanceof protobuf.Namespace) visit(entry);
    }
  };
  visit(all);
  return lines;
}

type KindRow = Readonly<Record<"group" | "version" | "resource" | "kind", string>> & {
  readonly verbs: readonly string[];
  readonly subresources: readonly { readonly name: string }[];
};

function kinds(root: string): readonly string[] {
  const [table = ""] = globSync("libs/**/api/data/kinds.json", { cwd: root });
  const rows = JSON.parse(readFileSync(join(root, table), "utf8")) as readonly KindRow[];
  return rows.flatMap(({ group, version, resource, kind, verbs, subresources }) => {
    const path = `${group === "" ? "api" : `apis/${group}`}/${version}/${resource}`;
    return [
      ...verbs.map((verb) => `route ${verb} ${path} ${kind}`),
      ...subresources.map(({ name }) => `route ${path}/${name}`),
    ];
  });
}

/** Names that are registered by a literal; the tests of each service compare what it serves. */
function metrics(root: string): readonly string[] {
  const pattern = /"((?:etcd|keelson|apiserver|rest_client|workqueue|scheduler|kubelet|grpc|process|nodejs)_[a-z_]+)"/g;
  return globSync(["libs/**/src/**/*.ts", "services/*/src/**/*.ts"], { cwd: root })
    .filter((path) => !path.endsWith(".test.ts"))
    .flatMap((path) =>
      [...readFileSync(join(root, path), "utf8").matchAll(pattern)].map(([, name]) => `metric ${name}`),
    );
}

function functions(root: string): readonly string[] {
  return globSync(["libs/{*,*/*}/package.json", "services/*/package.json", "deploy/*/package.json"], {
    cwd: root,
  }).flatMap((path) => {
    const { name, exports } = JSON.parse(readFileSync(join(root, path), "utf8")) as {
      readonly name: string;
      readonly exports: { readonly ".": string };
    };
    const entry = join(root, dirname(path), exports["."]);
    return entry.endsWith("mod.ts") ? exportsOf(entry).map((line) => `export ${name} ${line}`) : [];
  });
}
