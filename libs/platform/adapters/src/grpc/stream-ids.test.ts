// Proves that a channel goes on after the last stream id of a connection: there are 2^30 of them, less than a fortnight
// at a thousand calls per second. The id limit is lowered for it.
import { unary } from "@keelson/ports";
import { expect, onTestFinished, test, vi } from "vitest";
import { StreamTable } from "../../../http2/src/stream-table.ts";
import { textMethod } from "../../test/text-method.ts";
import { createGrpcClient } from "./rpc-client.ts";
import { createGrpcServer } from "./rpc-server.ts";

const Echo = textMethod("/test.Echo/Echo");
const logger = { log: () => undefined, with: () => logger };

test("calls beyond the last stream id go over another connection", async () => {
  const exhausted = vi.spyOn(StreamTable.prototype, "exhausted", "get");
  exhausted.mockImplementation(function (this: StreamTable) {
    return this.next > 9;
  });
  onTestFinished(() => exhausted.mockRestore());
  const options = { address: "127.0.0.1:0", tls: undefined, maxRequestBytes: 1_000 };
  const server = await createGrpcServer({ logger }).listen(options, [unary(Echo, async (request) => request)]);
  const channel = createGrpcClient().connect(server.address, undefined);
  for (let i = 0; i < 25; i++) expect(await channel.unary(Echo, `${i}`, { timeoutMs: 2_000 })).toBe(`${i}`);
  const used = [...new Set(exhausted.mock.contexts as StreamTable[])].filter(({ next }) => next > 1);
  expect(used.map(({ next }) => next)).toEqual([11, 11, 11, 11, 11]);
  channel.close();
  await server.close(0);
});
