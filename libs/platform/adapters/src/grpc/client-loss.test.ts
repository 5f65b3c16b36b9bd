// Proves that a call whose connection is lost fails with UNAVAILABLE, as gRPC specifies, and never with a code that
// stands for a peer's RST_STREAM.
import { once } from "node:events";
import { createServer, type AddressInfo, type Socket } from "node:net";
import { expect, it } from "vitest";
import { RpcError, rpcStatus } from "@keelson/ports";
import { textMethod } from "../../test/text-method.ts";
import { createGrpcClient } from "./rpc-client.ts";

const Echo = textMethod("/test.Echo/Unary");

/** An empty SETTINGS frame: enough for a client to send its calls. */
const settings = Uint8Array.of(0, 0, 0, 4, 0, 0, 0, 0, 0);

it.each([
  ["is closed", (socket: Socket) => socket.destroy()],
  ["is reset", (socket: Socket) => socket.resetAndDestroy()],
])("a connection that %s under a call makes it unavailable", async (_, lose) => {
  const server = createServer((socket) => {
    socket.on("error", () => {});
    socket.write(settings);
    let bytes = 0;
    socket.on("data", (chunk) => {
      bytes += chunk.length;
      // The preface and the client's settings are shorter than the request's message.
      if (bytes > request.length) lose(socket);
    });
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const request = "x".repeat(1_000);
  const channel = createGrpcClient().connect(`127.0.0.1:${(server.address() as AddressInfo).port}`, undefined);
  try {
    const error = await channel.unary(Echo, request).catch((thrown: unknown) => thrown);
    expect(error).toBeInstanceOf(RpcError);
    expect((error as RpcError).status).toBe(rpcStatus.unavailable);
  } finally {
    channel.close();
    server.close();
  }
});
