// Proves what the client for external programs adds to the contract in ../grpc/contract.test.ts: it reconnects with the next
// call, ignores proxy variables, bounds messages, and leaves no socket behind at a server that hangs.
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { type RpcChannel, type RpcListener, type RpcRegistration, rpcStatus, unary } from "@keelson/ports";
import { healthpb } from "@keelson/wire";
import { criv1 } from "@keelson/wire/external";
import { createGrpcServer } from "../grpc/rpc-server.ts";
import { messageBytesMax } from "./limits.ts";
import { createGrpcJsClient } from "./mod.ts";

const { ExecSync, Version } = criv1.RuntimeService;
const { Check } = healthpb.Health;
const logger = { log: () => undefined, with: () => logger };

async function serve(address: string, registration: RpcRegistration): Promise<RpcListener> {
  const options = { address, tls: undefined, maxRequestBytes: 1024 };
  const listener = await createGrpcServer({ logger }).listen(options, [registration]);
  onTestFinished(() => listener.close(0));
  return listener;
}

function dial(address: string): RpcChannel {
  const channel = createGrpcJsClient().connect(address, undefined);
  onTestFinished(() => channel.close());
  return channel;
}

test("the first call after a runtime has restarted reaches it", async () => {
  const directory = mkdtempSync(join(tmpdir(), "keelson-cri-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const address = `unix://${join(directory, "runtime.sock")}`;
  const channel = dial(address);
  for (const runtimeName of ["first", "second"]) {
    for (let i = 0; i < 3; i++)
      await expect(channel.unary(Version, {})).rejects.toMatchObject({ status: rpcStatus.unavailable });
    const runtime = await serve(
      address.replace("//", ""),
      unary(Version, async () => ({ runtimeName })),
    );
    expect(await channel.unary(Version, {})).toMatchObject({ runtimeName });
    await runtime.close(0);
  }
});

test("a proxy in the environment is not used", async () => {
  const proxy = createServer((socket) => socket.destroy()).listen(0, "127.0.0.1");
  await once(proxy, "listening");
  onTestFinished(() => void proxy.close());
  for (const name of ["grpc_proxy", "https_proxy", "http_proxy"])
    vi.stubEnv(name, `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`);
  for (const name of ["no_grpc_proxy", "no_proxy"]) vi.stubEnv(name, "");
  onTestFinished(() => void vi.unstubAllEnvs());
  const pod = await serve(
    "127.0.0.1:0",
    unary(Check, async () => ({ status: healthpb.ServingStatus.SERVING })),
  );
  expect(await dial(pod.address).unary(Check, {})).toEqual({ status: healthpb.ServingStatus.SERVING });
});

test("a response beyond the limit fails its call, and the channel goes on working", async () => {
  const runtime = await serve(
    "127.0.0.1:0",
    unary(ExecSync, async ({ timeout }) => ({ stdout: new Uint8Array(timeout) })),
  );
  const channel = dial(runtime.address);
  await expect(channel.unary(ExecSync, { timeout: messageBytesMax })).rejects.toMatchObject({
    status: rpcStatus.resourceExhausted,
  });
  expect((await channel.unary(ExecSync, { timeout: messageBytesMax / 2 })).stdout.length).toBe(messageBytesMax / 2);
});

/** An empty SETTINGS frame. */
const settings = Uint8Array.of(0, 0, 0, 4, 0, 0, 0, 0, 0);

test.each([
  ["before its preface", new Uint8Array(0)],
  ["after its preface", settings],
])("probes of a server that hangs %s leave no socket open", async (_, greeting) => {
  const accepted: Socket[] = [];
  const server = createServer({ allowHalfOpen: true, pauseOnConnect: true }, (socket) => {
    accepted.push(socket.on("error", () => undefined).unref());
    socket.write(greeting);
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestFinished(() => {
    for (const socket of accepted) socket.destroy();
    server.close();
  });
  const { port } = server.address() as AddressInfo;
  for (let i = 0; i < 3; i++) {
    const channel = dial(`127.0.0.1:${port}`);
    await expect(channel.unary(Check, {}, { timeoutMs: 100 })).rejects.toMatchObject({
      status: rpcStatus.deadlineExceeded,
    });
    channel.close();
  }
  type Handle = { readonly remoteEndpoint?: { readonly port: number } | null };
  const toServer = (): readonly Handle[] =>
    (process.report.getReport() as { libuv: Handle[] }).libuv.filter((handle) => handle.remoteEndpoint?.port === port);
  await expect.poll(toServer, { timeout: 3_000 }).toEqual([]);
});
