// What the manual shows of Keelson's own interfaces, as sorted lines of text: commands, flags, gRPC and event log messages, routes,
// metrics, the types of the libraries and of commands' JSON, and the MCP tools. test/parity checks those of Kubernetes and etcd.
import { execFile } from "node:child_process";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { promisify } from "node:util";
import protobuf from "protobufjs";
import type { Command } from "../../services/cli/src/command.ts";
import { mcpToolsOf } from "./mcp-tools.ts";
import { shapesOf } from "./shapes.ts";

/** `root` is a checkout with its dependencies installed. */
export async function surfaceOf(root: string): Promise<readonly string[]> {
  // The first part starts the services, which load while this process reads the sources.
  const parts = [serviceFlags, protos, metrics, shapesOf, commands, ownRoutes, mcpToolsOf];
  const lines = (await Promise.all(parts.map(async (part) => part(root)))).flat();
  return [...new Set(lines)].sort();
}

/** What `then` had and `now` lacks. An argument may become optional, and an optional result certain. */
export function missing(then: readonly string[], now: readonly string[]): readonly string[] {
  const known = new Set(now);
  return then.filter((line) => {
    if (known.has(line) || known.has(line.replace(" may be ", " is "))) return false;
    return !line.includes(" requires {") || !now.some((other) => requiresNoMore(other, line));
  });
}

function requiresNoMore(now: string, then: string): boolean {
  const [path, names = ""] = now.split(/[{}]/);
  const [pathThen, namesThen = ""] = then.split(/[{}]/);
  return path === pathThen && names.split(",").every((name) => name === "" || namesThen.split(",").includes(name));
}

async function commands(root: string): Promise<readonly string[]> {
  const all = await exported<readonly Command[]>(join(root, "services/cli/src/catalogue.ts"), "commands");
  const lines = all.map(async ({ name, help, flags }) => [
    `command keelson ${name}`,
    // `chaos` is a program of its own, which prints its own help.
    ...flagsIn(name === "chaos" ? await helpOf(root, "services/cli/src/main.ts", name) : help, `keelson ${name}`),
    ...Object.keys(flags).map((flag) => `flag keelson ${name} --${flag}`),
  ]);
  return (await Promise.all(lines)).flat();
}

async function serviceFlags(root: string): Promise<readonly string[]> {
  const lines = globSync("services/!(cli)/src/main.ts", { cwd: root }).map(async (main) =>
    flagsIn(await helpOf(root, main), main.split("/")[1] as string),
  );
  return (await Promise.all(lines)).flat();
}

async function helpOf(root: string, main: string, ...words: readonly string[]): Promise<string> {
  const env = { ...process.env, NODE_COMPILE_CACHE: join(root, "node_modules/.cache/node") };
  const args = [join(root, main), ...words, "--help"];
  return (await promisify(execFile)(process.execPath, args, { cwd: root, env })).stdout;
}

function flagsIn(help: string, command: string): readonly string[] {
  return [...help.matchAll(/^ +(--[a-z][a-z0-9-]*)/gm)].map(([, flag]) => `flag ${command} ${flag}`);
}

/** Keelson's own API groups are neither in the table of kinds nor in discovery. */
async function ownRoutes(root: string): Promise<readonly string[]> {
  const tables = [
    ["route history.keelson.io/v1", "history/serve-history.ts", "historyRoutes"],
    ["parameter history.keelson.io/v1", "history/serve-history.ts", "historyParameters"],
    ["route logs.keelson.io/v1", "logs/serve-logs.ts", "logRoutes"],
    ["parameter logs.keelson.io/v1", "logs/read-lines.ts", "lineParameters"],
  ] as const;
  const lines: string[] = [];
  for (const [prefix, file, name] of tables) {
    const table = await exported<{ keys(): Iterable<string> }>(join(root, "services/apiserver/src", file), name);
    for (const key of table.keys()) lines.push(`${prefix} ${key}`);
  }
  return lines;
}

async function exported<T>(path: string, name: string): Promise<T> {
  const value = ((await import(pathToFileURL(path).href)) as Readonly<Record<string, T>>)[name];
  if (value === undefined) throw new Error(`${path} does not export ${name}`);
  return value;
}

function protos(root: string): readonly string[] {
  const all = new protobuf.Root();
  for (const file of globSync("proto/keelson/**/*.proto", { cwd: root }))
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

const metricPrefixes =
  `aggregator apiserver container_cpu container_memory container_start dns etcd grpc hollow ingress keelson
  kubelet kubeproxy kubernetes leader_election machine node_cpu node_memory nodejs pod_cpu pod_memory prober process
  rest_client scheduler storage_operation volume workqueue`.split(/\s+/);

/** Names that are registered by a literal; the tests of each service compare what it serves. */
function metrics(root: string): readonly string[] {
  const pattern = new RegExp(`"((?:${metricPrefixes.join("|")})_[a-z_]+)"`, "g");
  return globSync(["libs/**/src/**/*.ts", "services/*/src/**/*.ts"], { cwd: root })
    .filter((path) => !path.endsWith(".test.ts"))
    .flatMap((path) =>
      [...readFileSync(join(root, path), "utf8").matchAll(pattern)].map(([, name]) => `metric ${name}`),
    );
}
