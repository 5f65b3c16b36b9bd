// Proves that the benchmark of watches counts what was sent, wherever frames end.
import { etcdserverpb } from "@keelson/wire";
import { expect, test } from "vitest";
import { framed } from "./grpc-call.ts";
import { WatchCounter } from "./watch-counter.ts";

test.each([1, 2, 3, 7, 500, 16_384])("in pieces of %i bytes", (size) => {
  const header = { clusterId: 2n ** 63n, revision: 0x5a };
  const events = [0, 100, 600, 20_000].map((length) => ({ kv: { value: new Uint8Array(length).fill(0x5a) } }));
  const responses = [
    { header, created: true },
    { header, events },
    { header, watchId: -1 },
    { header, watchId: 0x5a, events },
  ];
  const bytes = Buffer.concat(responses.map((response) => framed(etcdserverpb.WatchResponse.encode(response))));
  const counts = { events: 0, created: 0 };
  const counter = new WatchCounter(counts);
  for (let at = 0; at < bytes.length; at += size) counter.take(bytes, at, Math.min(at + size, bytes.length));
  expect(counts).toEqual({ events: 8, created: 1 });
});
