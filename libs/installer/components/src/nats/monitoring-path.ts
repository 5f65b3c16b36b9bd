// The monitoring port of nats-server has no authentication, and shows subjects, which name namespaces and pods. Only the
// supervisor's probe needs the port, so the server serves it below a random path that it reads from its environment.
import { randomBytes } from "node:crypto";
import type { ProcessSpec } from "@keelson/supervisor";
import type { Instance } from "../instance.ts";

const variable = "KEELSON_NATS_MONITORING_PATH";

/** The same for all servers of this process, which also starts them. A bare word, since the server parses it as configuration. */
const secretPath = `m${randomBytes(16).toString("hex")}`;

/** Lines of the server's configuration. It does not start without `monitoringEnvironment`. */
export function monitoringLines(address: string): readonly string[] {
  return [`http: ${JSON.stringify(address)}`, `http_base_path: $${variable}`];
}

export const monitoringEnvironment = { [variable]: secretPath } as const;

/** `path` is one of the server's own, such as `/healthz`. */
export function monitoringProbe(health: Instance["health"], path: string): ProcessSpec["probe"] {
  return { kind: "http", ...health, path: `/${secretPath}${path}` };
}
