// Proves what a watch does around its stream: it repeats a batch that its handler has failed on, asks for progress only
// while the stream is open, and cancels the stream when a loop over it ends.
import { utf8 } from "@keelson/base";
import type { RpcChannel } from "@keelson/ports";
import { createScope } from "@keelson/process";
import { createVirtualClock, silentTelemetry } from "@keelson/sim";
import { etcdserverpb } from "@keelson/wire";
import { expect, test } from "vitest";
import { createEtcdClient } from "./etcd-client.ts";

const { WatchResponse } = etcdserverpb;
const range = { key: utf8("k"), rangeEnd: utf8("l"), startRevision: 3 };

/** Each stream confirms its watch, delivers one event at its start revision, and then stays silent. */
function start() {
  const clock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
  const scope = createScope("test", { clock, onFailure: () => undefined });
  const seen = { starts: [] as number[], progressRequests: 0, open: 0 };
  const stream = () => {
    const cancelled = Promise.withResolvers<void>();
    seen.open++;
    void cancelled.promise.then(() => seen.open--);
    async function* responses(): AsyncGenerator<etcdserverpb.WatchResponse> {
      const events = [{ kv: { modRevision: seen.starts.at(-1) ?? 0 } }];
      yield* [{ created: true }, { events }].map((fields) => WatchResponse.decode(WatchResponse.encode(fields)));
      await cancelled.promise;
    }
    const send = ({ createRequest }: etcdserverpb.WatchRequest): void => {
      if (createRequest === undefined) seen.progressRequests++;
      else seen.starts.push(createRequest.startRevision);
    };
    return { send, cancel: cancelled.resolve, responses: responses() };
  };
  const rpcClient = { connect: () => ({ stream }) as unknown as RpcChannel };
  const client = createEtcdClient({ rpcClient, endpoints: ["a:1"], tls: undefined, clock, telemetry: silentTelemetry });
  return { clock, scope, seen, client };
}

test("a batch that the handler fails on is delivered again", async () => {
  const { clock, scope, seen, client } = start();
  let deliveries = 0;
  const events = (): void => {
    if (++deliveries === 1) throw new Error("the KMS is down");
  };
  const ended = client.watch(range, { events }, scope);
  await clock.advance(1_000);
  expect({ deliveries, ...seen }).toMatchObject({ deliveries: 2, starts: [3, 3], open: 1 });
  await scope.stop();
  expect(await ended).toEqual({ kind: "stopped" });
});

test("progress is requested every 100 ms, until the watch ends", async () => {
  const { clock, scope, seen, client } = start();
  void client.watch({ ...range, progress: true }, { events: () => undefined }, scope);
  await clock.advance(0);
  await clock.advance(250);
  await scope.stop();
  await clock.advance(1_000);
  expect(seen).toMatchObject({ progressRequests: 3, open: 0 });
});

test("leaving a loop over the batches cancels the stream", async () => {
  const { clock, scope, seen, client } = start();
  for await (const { revision } of client.watchBatches(range, scope)) if (revision === 3) break;
  await clock.advance(1_000);
  expect(seen).toMatchObject({ starts: [3], open: 0 });
});
