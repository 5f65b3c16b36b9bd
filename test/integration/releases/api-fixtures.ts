// An API server in memory with files that a test can change, real metrics, and its audit events.
import { createNodeTelemetry } from "@keelson/adapters/telemetry";
import { AppError } from "@keelson/base";
import type { Disk, HttpClient } from "@keelson/ports";
import { createVirtualClock } from "@keelson/sim";
import { expect } from "vitest";
import { createTestServer } from "../../../services/apiserver/src/testing/test-server.ts";
import type { ApiserverWorld } from "../../../services/apiserver/src/world.ts";

export const configMaps = "/api/v1/namespaces/default/configmaps";
export const admissionApi = "/apis/admissionregistration.k8s.io/v1";
export const auditFlags = ["--audit-policy-file=/audit.yaml", "--audit-log-path=-"];

type Setup = {
  readonly flags?: readonly string[];
  readonly files?: Record<string, string>;
  readonly http?: HttpClient;
  readonly world?: Partial<ApiserverWorld>;
};

export async function startWith({ flags = [], files = {}, http, world }: Setup = {}) {
  const clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  files["/audit.yaml"] = "{apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{level: Metadata}]}";
  const readFile = (path: string): string => {
    const text = files[path];
    if (text === undefined) throw new AppError("file.unreadable", path);
    return text;
  };
  const list = async (directory: string): Promise<string[]> =>
    Object.keys(files).flatMap((path) => (path.startsWith(`${directory}/`) ? [path.slice(directory.length + 1)] : []));
  const auditLines: string[] = [];
  const print = (line: string): void => void auditLines.push(line);
  const real = await createNodeTelemetry({
    service: "test",
    instance: "test",
    level: "error",
    otlpEndpoint: undefined,
  });
  const logger: typeof real.logger = { log: () => undefined, with: () => logger };
  const telemetry = { metrics: real.metrics, span: real.span.bind(real), logger };
  const parts = { files: { disk: { list } as Disk, readFile, print }, telemetry, ...world };
  const test = await createTestServer(clock, flags, http, {}, parts);
  const post = (path: string, body: unknown) => test.send({ method: "POST", path, body });
  return {
    ...test,
    clock,
    post,
    create: async (path: string, body: unknown): Promise<Record<string, unknown>> => {
      const answer = await post(path, body);
      expect(answer.code, answer.text()).toBe(201);
      return answer.json();
    },
    metrics: () => real.metrics.expose(),
    /** Those of the last audit event. */
    annotations: () => (JSON.parse(auditLines.at(-1) ?? "{}") as { annotations: Record<string, string> }).annotations,
  };
}

export function ruleFor(group: string, resource: string, operation = "CREATE"): object {
  return { apiGroups: [group], apiVersions: ["*"], resources: [resource], operations: [operation] };
}

export function webhookFor(clientConfig: object, rule = ruleFor("", "configmaps")): object {
  return { name: "a.example.com", clientConfig, rules: [rule], sideEffects: "None", admissionReviewVersions: ["v1"] };
}
