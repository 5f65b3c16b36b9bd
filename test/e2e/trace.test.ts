// Proves that one trace leads from the user's request through commit, publication, reconciliation and binding to the
// start of the container: the exported spans are connected, parent by parent, and follow OpenTelemetry's conventions.
// The commands and the picture of the trace are those of the manual.
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { findNatsServer } from "@keelson/components";
import { expect, test } from "vitest";
import { blocksOf } from "../static/docs/commands.ts";
import { cliMain, eventually, onPath, runCommand, startLocalCluster } from "./local-cluster.ts";

type ExportedSpan = {
  readonly name: string;
  readonly traceId: string;
  readonly spanId: string;
  readonly parentSpanId?: string;
  readonly service: string;
  readonly kind: number;
  readonly attributes: readonly { readonly key: string; readonly value: Readonly<Record<string, unknown>> }[];
};

type OtlpBody = {
  readonly resourceSpans: readonly {
    readonly resource: {
      readonly attributes: readonly { readonly key: string; readonly value: { readonly stringValue?: string } }[];
    };
    readonly scopeSpans: readonly { readonly spans: readonly Omit<ExportedSpan, "service">[] }[];
  }[];
};

const page = readFileSync(new URL("../../docs/cluster/tracing.md", import.meta.url), "utf8");
const spanKinds = ["", "internal", "server", "client", "producer", "consumer"];

const tools = onPath("kubectl") && findNatsServer() !== undefined;

test.skipIf(!tools)(
  "from kubectl create to the container's start it is one trace (needs kubectl and nats-server)",
  async () => {
    const spans: ExportedSpan[] = [];
    const collector = createServer((request, response) => {
      let body = "";
      request.setEncoding("utf8").on("data", (chunk: string) => (body += chunk));
      request.on("end", () => {
        if (request.url === "/v1/traces") spans.push(...spansOf(JSON.parse(body) as OtlpBody));
        response.end("{}");
      });
    });
    await new Promise<void>((resolve) => collector.listen(27999, "127.0.0.1", resolve));
    const cluster = await startLocalCluster([
      "--port-base=27800",
      "--nodes=1",
      "--nats-servers=1",
      "--otlp-endpoint=http://127.0.0.1:27999",
    ]);
    try {
      expect((await cluster.kubectl("get", "secrets", "--as=mallory")).err).toContain("Forbidden");
      const example = blocksOf("tracing.md", page).find(({ isRun }) => isRun)?.text;
      const script = `keelson() { '${process.execPath}' '${cliMain}' "$@"; }\n${example}`;
      const shown = await runCommand("bash", ["-ec", script], { KUBECONFIG: cluster.report.kubeconfig ?? "" });
      expect(shown.code, shown.err).toBe(0);
      expect((await cluster.status()).warnings.filter((text) => text.includes("event log"))).toEqual([]);
      const chain = await eventually(
        "a chain from the container's start to the request",
        () => Promise.resolve(chainOf(spans)),
        20_000,
      );
      expect(chain[0]).toEqual("keelson-kubelet: start container");
      expect(chain.at(-1)).toEqual("keelson-apiserver: create deployments");
      for (const step of [
        "keelson-apiserver: create pods/binding",
        "keelson-scheduler: schedule pod",
        "keelson-apiserver: create pods",
        "keelson-controller-manager: reconcile replicaset",
        "keelson-apiserver: create replicasets",
        "keelson-controller-manager: reconcile deployment",
      ]) {
        expect(chain).toContain(step);
      }
      const traceId = /^Trace: +(\w+)$/m.exec(shown.out)?.[1];
      const inTrace = (): ExportedSpan[] => spans.filter((span) => span.traceId === traceId);
      await expect
        .poll(() => edgesOf(inTrace()), { timeout: 20_000 })
        .toEqual(expect.arrayContaining(edgesOfPicture()));
      expect(inTrace().map(attributesOf)).toEqual(
        expect.arrayContaining([
          expect.objectContaining({
            "http.route": "/apis/apps/v1/namespaces/{namespace}/deployments",
            "http.response.status_code": 201,
          }),
          expect.objectContaining({ "rpc.system.name": "grpc", "rpc.response.status_code": "OK" }),
          expect.objectContaining({ "raft.index": expect.any(Number) as unknown }),
          expect.objectContaining({ "messaging.system": "nats", "messaging.operation.type": "process" }),
        ]),
      );
      await expect
        .poll(() => spans.map(attributesOf).filter((one) => one["user.name"] === "mallory"), { timeout: 20_000 })
        .toContainEqual(expect.objectContaining({ "http.response.status_code": 403 }));
      expect(spans.filter(({ name }) => name === "update leases")).toEqual([]);
    } finally {
      await cluster.remove();
      collector.close();
    }
  },
);

/** Names from the container's start up to a span without a known parent; undefined until it reaches the request. */
function chainOf(spans: readonly ExportedSpan[]): string[] | undefined {
  const byId = new Map(spans.map((span) => [span.spanId, span]));
  for (const start of spans.filter(({ name }) => name === "start container")) {
    const chain: string[] = [];
    for (let at: ExportedSpan | undefined = start; at !== undefined; at = byId.get(at.parentSpanId ?? "")) {
      chain.push(`${at.service}: ${at.name}`);
    }
    if (chain.at(-1)?.endsWith("create deployments") === true) return chain;
  }
  return undefined;
}

function spansOf(body: OtlpBody): ExportedSpan[] {
  return body.resourceSpans.flatMap(({ resource, scopeSpans }) => {
    const service = resource.attributes.find(({ key }) => key === "service.name")?.value.stringValue ?? "";
    return scopeSpans.flatMap(({ spans }) => spans.map((span) => ({ ...span, service })));
  });
}

function attributesOf({ attributes }: ExportedSpan): Record<string, unknown> {
  return Object.fromEntries(attributes.map(({ key, value }) => [key, Object.values(value)[0]]));
}

/** Each span with its parent, as `NAME, KIND, SERVICE > NAME, KIND, SERVICE`. */
function edgesOf(spans: readonly ExportedSpan[]): string[] {
  const labels = new Map(
    spans.map(({ spanId, name, kind, service }) => [spanId, `${name}, ${spanKinds[kind]}, ${service}`]),
  );
  return [
    ...new Set(spans.map(({ spanId, parentSpanId = "" }) => `${labels.get(parentSpanId)} > ${labels.get(spanId)}`)),
  ];
}

/** The same for the manual's picture, in which a child is indented by two spaces. */
function edgesOfPicture(): string[] {
  const lines = /^```text\n([^`]+)\n```/m.exec(page)?.[1]?.split("\n") ?? [];
  expect(lines.length).toBeGreaterThan(5);
  const ancestors: string[] = [];
  return lines.map((line) => {
    const depth = line.search(/\S/) / 2;
    ancestors[depth] = line.trim().split(/ {2,}/).join(", ");
    return `${ancestors[depth - 1]} > ${ancestors[depth]}`;
  });
}
