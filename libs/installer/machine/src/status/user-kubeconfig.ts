// Reads a user's kubeconfig, which may be several files with several clusters. They are merged as kubectl merges them,
// and only the current context's cluster is kept, so that its credentials are sent to no other.
import { readFileSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { AppError, documentText, messageOf } from "@keelson/base";
import { type ClientConfig, parseKubeconfig } from "@keelson/control";
import { parse } from "yaml";

type Fields = Readonly<Record<string, unknown>>;
type File = { readonly path: string; readonly root: Fields };

const pathFields: ReadonlySet<string> = new Set([
  "certificate-authority",
  "client-certificate",
  "client-key",
  "tokenFile",
]);

/** The first file that defines a name wins. Throws AppError `kubeconfig.invalid`. */
export function readUserKubeconfig(paths: readonly string[]): ClientConfig {
  const files = paths.map((path) => ({ path, root: readRoot(path) }));
  const contexts = entriesOf(files, "context");
  const current = files
    .map(({ root }) => root["current-context"])
    .find((name) => typeof name === "string" && name !== "");
  const context = (current === undefined ? contexts[0] : contexts.find(({ name }) => name === current))?.fields;
  const clusters = entriesOf(files, "cluster");
  const own = clusters.find(({ name }) => name === context?.["cluster"]);
  const caOf = (entry: Entry | undefined): unknown =>
    entry?.fields["certificate-authority-data"] ?? entry?.fields["certificate-authority"];
  // Entries with the same private CA are further addresses of the same cluster.
  const same = clusters.filter((entry) => entry === own || (caOf(own) !== undefined && caOf(entry) === caOf(own)));
  const merged = {
    "current-context": current,
    contexts: contexts.map(({ name, fields }) => ({ name, context: fields })),
    clusters: same.map(({ name, fields }) => ({ name, cluster: fields })),
    users: entriesOf(files, "user").map(({ name, fields }) => ({ name, user: fields })),
  };
  const config = parseKubeconfig(JSON.stringify(merged), readText);
  return { ...config, proxy: config.proxy ?? "environment" };
}

type Entry = { readonly name: unknown; readonly fields: Fields };

/** With absolute paths, and each name once. */
function entriesOf(files: readonly File[], kind: "context" | "cluster" | "user"): readonly Entry[] {
  const all = files.flatMap(({ path, root }) => {
    const list = root[`${kind}s`];
    return (Array.isArray(list) ? list.map(fieldsOf) : []).map((entry) => {
      const fields = Object.entries(fieldsOf(entry[kind])).map(([key, value]): [string, unknown] => [
        key,
        pathFields.has(key) && typeof value === "string" && value !== "" ? resolve(dirname(path), value) : value,
      ]);
      return { name: entry["name"], fields: Object.fromEntries(fields) };
    });
  });
  return all.filter((entry) => all.find(({ name }) => name === entry.name) === entry);
}

function readRoot(path: string): Fields {
  const text = readText(path);
  try {
    return fieldsOf(parse(text));
  } catch (error) {
    throw new AppError("kubeconfig.invalid", `kubeconfig: ${path} is not YAML`, { cause: error });
  }
}

function readText(path: string): string {
  let text: string | undefined;
  try {
    text = documentText(readFileSync(path));
  } catch (error) {
    throw new AppError("kubeconfig.invalid", `kubeconfig: cannot read ${path}: ${messageOf(error)}`, { cause: error });
  }
  if (text === undefined) throw new AppError("kubeconfig.invalid", `kubeconfig: ${path} is neither UTF-8 nor UTF-16`);
  return text;
}

function fieldsOf(value: unknown): Fields {
  return typeof value === "object" && value !== null ? (value as Fields) : {};
}
