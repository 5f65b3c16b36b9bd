// Proves `RpcConnection` on real sockets: a client that was sent away finishes its calls and cannot make new ones until
// it is released, and no other client of its host is kept waiting.
import { once } from "node:events";
import { connect } from "node:http2";
import { setTimeout as sleep } from "node:timers/promises";
import { type RpcChannel, unary } from "@keelson/ports";
import { expect, onTestFinished, test } from "vitest";
import { textMethod } from "../../test/text-method.ts";
import { createGrpcClient } from "./rpc-client.ts";
import { createGrpcServer } from "./rpc-server.ts";

const Echo = textMethod("/test.Echo/Echo");
const logger = { log: () => undefined, with: () => logger };

/** A server, and a client that it has just sent away for this long. */
async function sentAway(holdMs: number) {
  const hold = { isWanted: true };
  const echo = unary(Echo, async (request, { connection }) => {
    if (request !== "leave") return request;
    connection?.sendAway(holdMs, () => hold.isWanted);
    await new Promise<void>((resolve) => connection?.ping(resolve));
    return "bye";
  });
  const options = { address: "127.0.0.1:0", tls: undefined, maxRequestBytes: 1_000 };
  const server = await createGrpcServer({ logger }).listen(options, [echo]);
  onTestFinished(() => server.close(0));
  const open = (): RpcChannel => {
    const channel = createGrpcClient().connect(server.address, undefined);
    onTestFinished(() => channel.close());
    return channel;
  };
  const channel = open();
  expect(await channel.unary(Echo, "leave")).toBe("bye");
  return { address: server.address, channel, hold, open };
}

test("the reconnection waits until the hold is no longer wanted", async () => {
  const { channel, hold } = await sentAway(60_000);
  const call = channel.unary(Echo, "again");
  expect(await Promise.race([call, sleep(300, "waits")])).toBe("waits");
  hold.isWanted = false;
  expect(await call).toBe("again");
});

test("a hold ends after its time", async () => {
  const { channel } = await sentAway(200);
  expect(await channel.unary(Echo, "again")).toBe("again");
});

test("another client that is taken for the reconnection is served when that arrives", async () => {
  const { channel, open } = await sentAway(60_000);
  const calls = [open().unary(Echo, "other"), channel.unary(Echo, "again")];
  expect(await Promise.all(calls)).toEqual(["other", "again"]);
});

test("a client that sends its request without waiting for the server is served", async () => {
  const { address } = await sentAway(60_000);
  const session = connect(`http://${address}`);
  onTestFinished(() => session.destroy());
  const [headers] = await once(session.request({ ":path": `/${"long/".repeat(30)}` }), "response");
  expect(headers).toMatchObject({ ":status": 415 });
});
