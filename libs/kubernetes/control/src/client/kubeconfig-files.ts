// Parses kubeconfig files and merges them as kubectl does: the first file that sets the current context, or that has an
// entry of some name, decides it. An entry is taken whole, never completed from a later file.
import { isJsonObject, type JsonObject } from "@keelson/api";
import { AppError, messageOf } from "@keelson/base";
import { parseYaml } from "@keelson/process/yaml";

export type EntryKind = "context" | "cluster" | "user";

export type KubeconfigFile = Readonly<Record<EntryKind, ReadonlyMap<string, JsonObject>>> & {
  readonly path: string | undefined;
  /** With its last slash. Relative paths in the file start here. */
  readonly folder: string;
  readonly currentContext: string | undefined;
};

export type Entry = {
  /** For messages, as in `user "ada"`. */
  readonly title: string;
  readonly fields: JsonObject;
  readonly file: KubeconfigFile;
};

export function parseFile(text: string, path?: string): KubeconfigFile {
  const fileName = path ?? "the file";
  const root = mapping(parseDocument(text, path), fileName);
  const entries = (kind: EntryKind): ReadonlyMap<string, JsonObject> => {
    const list = root[`${kind}s`];
    const found = new Map<string, JsonObject>();
    for (const item of Array.isArray(list) ? list : []) {
      const entry = mapping(item, `a ${kind} of ${fileName}`);
      const name = setting(entry, "name");
      if (name === undefined) continue;
      if (found.has(name)) throw invalid(`${fileName} defines ${kind} "${name}" twice`);
      found.set(name, mapping(entry[kind], `${kind} "${name}"`));
    }
    return found;
  };
  return {
    path,
    folder: path?.slice(0, Math.max(path.lastIndexOf("/"), path.lastIndexOf("\\")) + 1) ?? "",
    currentContext: setting(root, "current-context"),
    context: entries("context"),
    cluster: entries("cluster"),
    user: entries("user"),
  };
}

export function findEntry(files: readonly KubeconfigFile[], kind: EntryKind, name: string, usedBy?: Entry): Entry {
  const title = `${kind} "${name}"`;
  for (const file of files) {
    const fields = file[kind].get(name);
    if (fields !== undefined) return { title, fields, file };
  }
  throw invalid(`${title}${usedBy === undefined ? "" : ` of ${usedBy.title}`} is not defined`);
}

/** A text field. An empty one is not set. */
export function setting(fields: JsonObject, name: string): string | undefined {
  const value = fields[name];
  return typeof value === "string" && value !== "" ? value : undefined;
}

/** Both may be paths of Windows. */
export function resolvePath({ file }: Entry, path: string): string {
  return /^(?:[a-z]:)?[\\/]/i.test(path) ? path : `${file.folder}${path}`;
}

export function invalid(problem: string): AppError {
  return new AppError("kubeconfig.invalid", `kubeconfig: ${problem}`);
}

function parseDocument(text: string, path: string | undefined): unknown {
  try {
    return parseYaml(text);
  } catch (error) {
    // The first line has the position. The others quote the file, which holds credentials.
    const problem = messageOf(error).split("\n", 1).join("").replace(/:$/, "");
    throw invalid(`${path === undefined ? "" : `${path} is `}not YAML: ${problem}`);
  }
}

function mapping(value: unknown, what: string): JsonObject {
  if (value === undefined || value === null) return {};
  if (!isJsonObject(value)) throw invalid(`${what} is not a mapping`);
  return value;
}
