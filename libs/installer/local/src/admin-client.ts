// The administrator's API client of a local cluster.
import { readFileSync } from "node:fs";
import { createNodeHttpClient } from "@keelson/adapters/http";
import { createNodeClock, productVersion } from "@keelson/adapters/node";
import { type ApiClient, createApiClient, parseKubeconfig } from "@keelson/control";
import type { Layout } from "@keelson/supervisor";

export function adminClient({ adminKubeconfig }: Layout): ApiClient {
  const readFile = (path: string): string => readFileSync(path, "utf8");
  const config = parseKubeconfig(readFile(adminKubeconfig), readFile);
  const userAgent = `keelson/${productVersion}`;
  return createApiClient({ http: createNodeHttpClient(), clock: createNodeClock(), config, userAgent });
}
