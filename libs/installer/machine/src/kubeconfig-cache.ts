// Reads a machine's kubeconfigs. The agent's tasks do so every few seconds, and parsing YAML each time would delay the API
// traffic that the agent relays.
import { readFileSync } from "node:fs";
import { LruCache, memoizedOnFiles } from "@keelson/base";
import { type ClientConfig, parseKubeconfig } from "@keelson/control";

const kubeconfigsMax = 32;
const readers = new LruCache<() => ClientConfig>(kubeconfigsMax);

const readFile = (path: string): string => readFileSync(path, "utf8");

/** What the file, and those that it refers to, say now. Throws AppError `kubeconfig.invalid`. */
export function kubeconfigAt(path: string): ClientConfig {
  return readers.get(path, () => memoizedOnFiles(readFile, (read) => parseKubeconfig(read(path), read)))();
}
