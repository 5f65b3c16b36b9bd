// The load generator's process: executes its parent's commands one at a time. It keeps the state of the keys, so there
// is one process per cluster.
import { etcdserverpb } from "@keelson/wire";
import { callOnce } from "../grpc-call.ts";
import { LoadConnection, type Run } from "./connection.ts";
import type { LoadOrder, LoadResult } from "./load.ts";
import { createLoads } from "./requests.ts";

const [seed = "1", keyCount = "20000"] = process.argv.slice(2);
const connectionsMax = 8;
const inFlightOfConnection = 4;
/** Long enough for events to stay through every benchmark. */
const eventLeaseSeconds = 86_400;

const now = { valueBytes: [0], writes: 0, lease: 0n, port: 0 };
const loads = createLoads({
  seed,
  keyCount: Number(keyCount),
  valueBytes: () => now.valueBytes[now.writes++ % now.valueBytes.length] as number,
  eventLease: () => now.lease,
});
let connections: LoadConnection[] = [];

async function carryOut(order: LoadOrder): Promise<LoadResult> {
  const { port, inFlight } = order;
  if (order.load === "kubernetes" && now.lease === 0n) {
    now.lease = (await callOnce(port, etcdserverpb.Lease.LeaseGrant, { TTL: eventLeaseSeconds })).ID;
  }
  now.valueBytes = [...order.valueBytes];
  const count = Math.min(connectionsMax, Math.ceil(inFlight / inFlightOfConnection));
  if (now.port !== port || connections.length !== count) {
    for (const connection of connections) connection.close();
    connections = Array.from({ length: count }, () => new LoadConnection(port));
    now.port = port;
  }
  return await new Promise((resolve, reject) => {
    const begun = performance.now();
    const until = order.seconds === undefined ? Number.POSITIVE_INFINITY : begun + order.seconds * 1_000;
    let [asked, idle] = [0, 0];
    const run: Run = {
      next: loads[order.load],
      take: () => {
        if (asked < (order.requests ?? Number.POSITIVE_INFINITY) && performance.now() < until) {
          asked++;
          return true;
        }
        if (++idle === inFlight) resolve({ requests: asked, seconds: (performance.now() - begun) / 1_000 });
        return false;
      },
      failed: reject,
    };
    for (const [i, connection] of connections.entries()) {
      connection.begin(run, Math.floor((inFlight + i) / count));
    }
  });
}

process.on("message", (order: LoadOrder) => {
  carryOut(order).then(
    (result) => process.send?.(result),
    (error: unknown) => {
      process.stderr.write(`${String(error)}\n`);
      process.exit(1);
    },
  );
});
process.on("disconnect", () => process.exit(0));
