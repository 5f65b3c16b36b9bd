// Proves over real connections that the fields of a KubeletConfiguration which restrict the kubelet API take effect.
import { once } from "node:events";
import { connect, type ConnectionOptions } from "node:tls";
import { createNodeClock } from "@keelson/adapters";
import { createNodeHttpServer } from "@keelson/adapters/http";
import { silentTelemetry } from "@keelson/sim";
import { expect, onTestFinished, test } from "vitest";
import { selfSigned } from "../../../../libs/platform/adapters/test/reverse-proxy-fixtures.ts";
import { type KubeletConfig, parseKubeletConfig } from "../config.ts";
import { withProtocol } from "../serving-tls.ts";
import { KubeletAccess } from "./access.ts";
import { type ApiPort, type KubeletApiOptions, serveKubeletApi } from "./api-server.ts";

function configOf(fields: object): KubeletConfig {
  const file = { apiVersion: "kubelet.config.k8s.io/v1beta1", kind: "KubeletConfiguration", ...fields };
  const flags = ["--kubeconfig=/k", "--config=/c", "--ship-container-logs"];
  const parsed = parseKubeletConfig(flags, {}, () => JSON.stringify(file));
  if (!parsed.ok) throw new Error(parsed.problems.join());
  expect(parsed.warnings).toEqual([]);
  return parsed.config;
}

/** Resolves with the address. Every token belongs to an administrator. */
async function serve({ api }: KubeletConfig, tls?: ApiPort["tls"]): Promise<string> {
  const user = { username: "admin", groups: ["system:masters"] };
  const create = () => Promise.resolve({ ok: true, object: { status: { authenticated: true, user } } });
  const client = { create } as unknown as ConstructorParameters<typeof KubeletAccess>[0]["client"];
  const options = {
    ...api,
    telemetry: silentTelemetry,
    access: new KubeletAccess({ client, clock: createNodeClock(), nodeName: "n", acceptsTokens: api.acceptsTokens }),
    zPages: ({ path }: { readonly path: string }) =>
      /^\/(config|flag|status)z$/.test(path) ? { status: 200, headers: {}, body: "page" } : undefined,
    nodeMetrics: { expose: (path: string) => Promise.resolve(path === "/metrics" ? "up 1" : undefined) },
    pods: () => [],
  };
  const port = { httpServer: createNodeHttpServer(), address: "127.0.0.1:0", tls } as ApiPort;
  const listener = await serveKubeletApi(options as unknown as KubeletApiOptions, port);
  onTestFinished(() => listener.close(0));
  return listener.address;
}

async function statusOf(address: string, path: string, method = "GET"): Promise<number> {
  const response = await fetch(`http://${address}${path}`, { method, headers: { authorization: "Bearer t" } });
  await response.arrayBuffer();
  return response.status;
}

test("without debugging handlers only pods, metrics and health are served, and no log goes to the log store", async () => {
  const config = configOf({ enableDebuggingHandlers: false, enableSystemLogQuery: true });
  const address = await serve(config);
  const expected = {
    "/logs": 405,
    "/logs/": 405,
    "/logs/syslog": 405,
    "/%6cogs/syslog": 405,
    "/logs/?query=kubelet": 405,
    "/containerLogs/d/p/c": 405,
    "/exec/d/p/c": 405,
    "/attach/d/p/c": 405,
    "/portForward/d/p": 405,
    "/run/d/p/c": 405,
    "/runningpods/": 405,
    "/debug/pprof/": 405,
    "/configz": 404,
    "/flagz": 404,
    "/statusz": 404,
    "/pods": 200,
    "/metrics": 200,
    "/healthz": 200,
  };
  const seen: Record<string, number> = {};
  for (const path of Object.keys(expected)) seen[path] = await statusOf(address, path);
  expect(seen).toEqual(expected);
  expect(await statusOf(address, "/checkpoint/d/p/c", "POST")).toBe(405);
  expect(config.logShipping.toStore).toBe(false);
  expect(await statusOf(await serve(configOf({})), "/configz")).toBe(200);
  expect(configOf({}).logShipping.toStore).toBe(true);
});

test("tokens are refused if the webhook is off", async () => {
  const address = await serve(configOf({ authentication: { webhook: { enabled: false } } }));
  expect(await statusOf(address, "/pods")).toBe(401);
});

test("the TLS version and cipher suites limit the handshake", async () => {
  const pair = { ...(await selfSigned("kubelet")), ca: undefined };
  const handshake = async (fields: object, client: ConnectionOptions): Promise<boolean> => {
    const config = configOf(fields);
    const address = await serve(config, withProtocol(pair, config.api.protocol));
    const socket = connect(Number(address.split(":")[1]), "127.0.0.1", { ...client, rejectUnauthorized: false });
    onTestFinished(() => void socket.destroy());
    return await once(socket, "secureConnect").then(
      () => true,
      () => false,
    );
  };
  const old = { maxVersion: "TLSv1.2" } as const;
  expect(await handshake({}, old)).toBe(true);
  expect(await handshake({ tlsMinVersion: "VersionTLS13" }, old)).toBe(false);
  const tlsCipherSuites = ["TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384"];
  expect(await handshake({ tlsCipherSuites }, { ...old, ciphers: "AES256" })).toBe(true);
  expect(await handshake({ tlsCipherSuites }, { ...old, ciphers: "AES128" })).toBe(false);
});
