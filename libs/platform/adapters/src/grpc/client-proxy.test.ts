// Proves what a proxy needs of the client: the endpoint's name in `:authority`, and that a call which the proxy breaks off
// is told from one that the server has answered.
import { once } from "node:events";
import { constants, createServer, type IncomingHttpHeaders, type ServerHttp2Stream } from "node:http2";
import type { AddressInfo } from "node:net";
import { rpcStatus } from "@keelson/ports";
import { expect, it, onTestFinished } from "vitest";
import { textMethod } from "../../test/text-method.ts";
import { createGrpcClient } from "./rpc-client.ts";

type Respond = (stream: ServerHttp2Stream, headers: IncomingHttpHeaders) => void;

const Echo = textMethod("/test.Echo/Unary");
const grpcHead = { ":status": 200, "content-type": "application/grpc" };

/** Returns the error of one call. */
async function failureWith(respond: Respond, serverName?: string): Promise<unknown> {
  const server = createServer().listen(0, "127.0.0.1");
  server.on("stream", (stream: ServerHttp2Stream, headers) => {
    stream.on("error", () => undefined).resume();
    respond(stream, headers);
  });
  await once(server, "listening");
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const channel = createGrpcClient().connect(address, undefined, serverName);
  onTestFinished(() => {
    channel.close();
    server.close();
  });
  return channel.unary(Echo, "").catch((error: unknown) => error);
}

function respondUnknown(stream: ServerHttp2Stream, text: string): void {
  stream.respond({ ...grpcHead, "grpc-status": rpcStatus.unknown, "grpc-message": text }, { endStream: true });
}

it.for(["store.example", undefined])("the authority for the name %s", async (name) => {
  const failure = await failureWith((stream, headers) => respondUnknown(stream, headers[":authority"] ?? ""), name);
  expect(String(failure)).toMatch(new RegExp(` ${name ?? "127.0.0.1"}:\\d+$`));
});

it.for(
  Object.entries<Respond>({
    "a reset": (stream) => stream.close(constants.NGHTTP2_INTERNAL_ERROR),
    "an end without a status": (stream) => {
      stream.respond(grpcHead);
      stream.end();
    },
    "HTTP status 500": (stream) => stream.respond({ ":status": 500 }, { endStream: true }),
  }),
)("%s interrupts a call", async ([, respond]) => {
  expect(await failureWith(respond)).toMatchObject({ interrupted: true });
});

it("the server's own UNKNOWN does not", async () => {
  const failure = await failureWith((stream) => respondUnknown(stream, "no"));
  expect(failure).toMatchObject({ status: rpcStatus.unknown, interrupted: false });
});
