// Compares the plan's client-side apply with the real kubectl's, on generated manifests whose lists repeat their merge keys. Both
// patch the same API server, in memory. `APPLY_SEED` and `APPLY_CASES` choose other and more manifests.
import { once } from "node:events";
import { rmSync } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { fieldAt, type JsonObject } from "@keelson/api";
import { createPrng } from "@keelson/base";
import { scenarioOf } from "@keelson/plan";
import { deployment, forbidding, type Manifest, manifest, patched, startMemoryCluster } from "@keelson/plan/testing";
import { expect, onTestFinished, test } from "vitest";
import { onPath, runCommand, temporaryDirectory } from "../e2e/local-cluster.ts";

const prng = createPrng(process.env["APPLY_SEED"] ?? "apply");
const cases = Number(process.env["APPLY_CASES"] ?? 40);

const maybe = (fields: JsonObject): JsonObject => (prng.below(2) === 0 ? fields : {});

/** Returns at least one of the items, in any order. */
function some<Item>(items: readonly Item[]): readonly Item[] {
  const left = [...items];
  return Array.from({ length: 1 + prng.below(items.length) }).flatMap(() => left.splice(prng.below(left.length), 1));
}

function generated(at: number): Manifest {
  const ports = some([
    { name: "udp", port: 53, protocol: "UDP" },
    { name: "tcp", port: 53, ...maybe({ protocol: "TCP" }) },
    { name: "http", port: 80, ...maybe({ targetPort: 8080 }) },
  ]);
  if (at % 2 === 0)
    return manifest("v1 Service", `case-${at}`, {
      spec: { ports, ...maybe({ selector: { app: "a", ...maybe({ tier: "b" }) } }) },
    });
  const container = {
    ...maybe({ env: some(["A", "A", "B", "C"]).map((name) => ({ name, ...maybe({ value: `${prng.below(3)}` }) })) }),
    ...maybe({ args: some(["-a", "-b"]) }),
    resources: maybe({ limits: { memory: prng.below(2) === 0 ? "1Gi" : "1024Mi" } }),
  };
  const pod = maybe({
    volumes: some(["a", "b"]).map((name) => ({
      name,
      ...(prng.below(2) === 0 ? { emptyDir: {} } : { configMap: { name } }),
    })),
  });
  return patched(deployment(`case-${at}`, 0, { container, pod }), { spec: maybe({ strategy: { type: "Recreate" } }) });
}

test.skipIf(!onPath("kubectl"))(
  "a plan expects of an apply what kubectl makes of it (needs kubectl)",
  { timeout: 300_000 },
  async () => {
    const { send, clock } = await startMemoryCluster([]);
    const forward = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
      const { method = "", url: target = "" } = request;
      const answer = await send({
        method,
        target,
        headers: request.headers as Record<string, string>,
        body: await buffer(request),
      });
      await pipeline(answer.body, response.writeHead(answer.status, answer.headers));
    };
    const server = createServer((request, response) => void forward(request, response).catch(() => response.destroy()));
    await once(server.listen(0, "127.0.0.1"), "listening");
    const home = temporaryDirectory("apply");
    onTestFinished(() => {
      server.close();
      rmSync(home, { recursive: true, force: true });
    });
    const flags = [
      `--server=http://127.0.0.1:${(server.address() as AddressInfo).port}`,
      "--validate=false",
      "--openapi-patch=false",
    ];
    const kubectl = (items: readonly Manifest[]) =>
      runCommand(
        "kubectl",
        ["apply", ...flags, "-f", "-"],
        { HOME: home, KUBECONFIG: "/dev/null" },
        JSON.stringify({ apiVersion: "v1", kind: "List", items }),
      );
    const generate = (): readonly Manifest[] => Array.from({ length: cases }, (_, at) => generated(at));

    const first = generate();
    expect(await kubectl(first)).toMatchObject({ code: 0 });
    const objects = generate();
    const writesBy = async (own: typeof send) =>
      (await scenarioOf({ kind: "apply", namespace: "default", objects }, { send: own, clock })).writes;
    const planned = await writesBy(send);
    const estimated = await writesBy(forbidding(/dryRun/)(send));
    const { out } = await kubectl(objects);
    for (const [at, { name, live }] of (await writesBy(send)).entries()) {
      const story = JSON.stringify(
        [first[at], objects[at]].map((one) => fieldAt(one, "spec", "template", "spec") ?? one?.["spec"]),
      );
      const isApplied = out.includes(`/${name} `);
      expect.soft(planned[at]?.refusal === undefined, story).toBe(isApplied);
      for (const writes of isApplied ? [planned, estimated] : [])
        expect.soft(fieldAt(writes[at]?.wanted, "spec"), story).toEqual(fieldAt(live, "spec"));
    }
  },
);
