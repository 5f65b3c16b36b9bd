// Guards the kubeconfig of the default data directory. `./.keelson` is used without being named, and the current
// directory may be the checkout of a stranger's pull request. A kubeconfig can run programs (`exec`), read any file
// (`tokenFile`) and send it to any server. So one that was only found may hold nothing but what `keelson up` writes.
import { existsSync } from "node:fs";
import { isAbsolute, resolve } from "node:path";
import { readTextFile } from "@keelson/adapters/node";
import { isJsonObject, type JsonValue } from "@keelson/api";
import { AppError } from "@keelson/base";
import { parseYaml } from "@keelson/process/yaml";
import { layoutOf, usualDataDir } from "@keelson/supervisor";

/** The keys that `keelson up` writes, and those that `kubectl config set-context` adds. */
const harmlessKeys: ReadonlySet<string> = new Set([
  ...["apiVersion", "kind", "preferences", "current-context", "name"],
  ...["clusters", "cluster", "server", "certificate-authority-data"],
  ...["contexts", "context", "namespace"],
  ...["users", "user", "client-certificate-data", "client-key-data", "token"],
]);
const localServer = /^https:\/\/127\.0\.0\.1:\d+$/;

/** The path of the default data directory's kubeconfig, which need not exist. */
export function usualKubeconfig(): string {
  return layoutOf(resolve(usualDataDir)).adminKubeconfig;
}

/** Throws AppError `cli.usage` if that kubeconfig is below the current directory and is not a local cluster's. */
export function checkUsualKubeconfig(): void {
  const path = usualKubeconfig();
  if (isAbsolute(usualDataDir) || !existsSync(path)) return;
  const problem = foreignSetting(parseOrUndefined(readTextFile(path)));
  if (problem === undefined) return;
  throw new AppError(
    "cli.usage",
    `${path} is not used, because keelson up did not write it: it has ${problem}. Name your cluster with --kubeconfig, or this one with --data-dir if you trust it`,
  );
}

function parseOrUndefined(text: string): JsonValue | undefined {
  try {
    return parseYaml(text) as JsonValue;
  } catch {
    return undefined; // the parser's message would quote what may be a credential
  }
}

/** Describes the first setting that a local cluster's kubeconfig does not have. */
function foreignSetting(value: JsonValue | undefined): string | undefined {
  if (value === undefined) return "invalid YAML";
  if (Array.isArray(value)) return value.map(foreignSetting).find((problem) => problem !== undefined);
  if (!isJsonObject(value)) return undefined;
  const key = Object.keys(value).find((name) => !harmlessKeys.has(name));
  if (key !== undefined) return `the setting ${JSON.stringify(key)}`;
  const { server } = value;
  const isLocal = server === undefined || (typeof server === "string" && localServer.test(server));
  return isLocal ? foreignSetting(Object.values(value) as JsonValue[]) : "a server on another machine";
}
