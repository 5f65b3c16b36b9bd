// The tools of `keelson mcp` and their arguments, as lines of text. They are read as an agent's client reads them.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Client } from "@modelcontextprotocol/client";
import { StdioClientTransport } from "@modelcontextprotocol/client/stdio";
import { requiresLine } from "./type-lines.ts";

export type Schema = {
  readonly type?: string | readonly string[];
  readonly enum?: readonly unknown[];
  readonly anyOf?: readonly Schema[];
  readonly items?: Schema;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
};

/** Listing the tools calls no cluster. */
const kubeconfig = {
  "current-context": "none",
  contexts: [{ name: "none", context: { cluster: "none", user: "none" } }],
  clusters: [{ name: "none", cluster: { server: "https://127.0.0.1:1" } }],
  users: [{ name: "none", user: { token: "none" } }],
};

export async function mcpToolsOf(root: string): Promise<readonly string[]> {
  const folder = mkdtempSync(join(tmpdir(), "keelson-tools-"));
  const file = join(folder, "kubeconfig");
  writeFileSync(file, JSON.stringify(kubeconfig));
  const args = [join(root, "services/cli/src/main.ts"), "mcp", "--allow-undo", `--kubeconfig=${file}`];
  const env = { NODE_COMPILE_CACHE: join(root, "node_modules/.cache/node") };
  const client = new Client({ name: "compat", version: "1" });
  try {
    await client.connect(new StdioClientTransport({ command: process.execPath, args, env, cwd: folder }));
    const { tools } = await client.listTools();
    return tools.flatMap(({ name, inputSchema }) => linesOfSchema(inputSchema as Schema, `mcp ${name}`));
  } finally {
    await client.close();
    rmSync(folder, { recursive: true });
  }
}

export function linesOfSchema(schema: Schema, path: string): readonly string[] {
  const { type = [], anyOf = [], items, properties, required = [] } = schema;
  const kinds = schema.enum?.map((value) => JSON.stringify(value)) ?? [type].flat();
  return [
    ...kinds.map((kind) => `${path} takes ${kind}`),
    ...anyOf.flatMap((variant) => linesOfSchema(variant, path)),
    ...(items === undefined ? [] : linesOfSchema(items, `${path}[]`)),
    ...(properties === undefined ? [] : [requiresLine(path, required)]),
    ...Object.entries(properties ?? {}).flatMap(([name, property]) => linesOfSchema(property, `${path}.${name}`)),
  ];
}
