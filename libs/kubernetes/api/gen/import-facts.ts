// Makes the tables under ../data and the types under ../src/gen from what Kubernetes publishes with a release. Needs Go, which
// fetches the release's modules. Run by hand when the target release changes:
//   node libs/kubernetes/api/gen/import-facts.ts 1.37.3
// Only facts are taken (names, types, numbers, keys), and only stable versions: upstream serves no others by default.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { readDefinitions, type Definitions } from "./definition-facts.ts";
import { readClosedGates } from "./feature-gates.ts";
import { fetchRelease } from "./go-modules.ts";
import { readKinds, type Paths } from "./kind-facts.ts";
import { readMessages } from "./message-facts.ts";

function write(name: string, text: string): void {
  writeFileSync(new URL(`../data/${name}`, import.meta.url), text);
}

function rows(record: Readonly<Record<string, unknown>>): string {
  const lines = Object.entries(record).map(([name, value]) => `${JSON.stringify(name)}:${JSON.stringify(value)}`);
  return `{\n${lines.join(",\n")}\n}\n`;
}

function importRelease(release: string): void {
  const { kubernetes, types } = fetchRelease(release);
  const { definitions, paths } = JSON.parse(
    readFileSync(join(kubernetes, "api/openapi-spec/swagger.json"), "utf8"),
  ) as { readonly definitions: Definitions; readonly paths: Paths };
  const { messages, gated } = readMessages(types);
  const schema = readDefinitions(definitions, messages, readClosedGates(gated, kubernetes));
  const kinds = readKinds(paths, kubernetes).map((kind) => JSON.stringify(kind));
  write("protobuf.json", rows(messages));
  write("schema.json", rows(schema));
  write("kinds.json", `[\n${kinds.join(",\n")}\n]\n`);
}

importRelease(process.argv[2] ?? "");
// Reads the tables as soon as it is loaded.
await import("./emit-types.ts");
