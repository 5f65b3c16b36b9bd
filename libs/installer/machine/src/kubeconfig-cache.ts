// Reads a machine's kubeconfigs. The agent's tasks do so every few seconds, and parsing YAML each time would delay the API
// traffic that the agent relays.
import { readFileSync } from "node:fs";
import { memoizedOnFiles } from "@keelson/base";
import { type ClientConfig, parseKubeconfig } from "@keelson/control";
import { LRUCache } from "lru-cache";

const kubeconfigsMax = 32;

const readFile = (path: string): string => readFileSync(path, "utf8");

const readers = new LRUCache<string, () => ClientConfig>({
  max: kubeconfigsMax,
  memoMethod: (path) => memoizedOnFiles(readFile, (read) => parseKubeconfig(read(path), read)),
});

/** What the file, and those that it refers to, say now. Throws AppError `kubeconfig.invalid`. */
export function kubeconfigAt(path: string): ClientConfig {
  return readers.memo(path)();
}
