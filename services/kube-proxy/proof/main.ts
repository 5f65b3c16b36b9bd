// The process of a RemoteForwarder: executes commands until its input ends.
import { createInterface } from "node:readline";
import { createNodeClock, createNodeConnections, createNodeDatagrams, createNodePrograms } from "@keelson/adapters";
import { messageOf } from "@keelson/base";
import type { Forwarder } from "../src/forwarder.ts";
import { UserspaceForwarder } from "../src/userspace/userspace-forwarder.ts";
import type { Answer, Order } from "./remote-forwarder.ts";

async function obey(forwarder: Forwarder, order: Order): Promise<boolean> {
  switch (order.do) {
    case "begin":
      forwarder.begin(order.cidrs);
      return true;
    case "replace":
      forwarder.replace(
        order.service,
        order.forwards.map((forward) => ({ ...forward, sourceRanges: new Map(forward.sourceRanges) })),
      );
      return true;
    case "write":
      await forwarder.write();
      return true;
    case "check":
      return forwarder.check();
  }
}

const forwarder = new UserspaceForwarder({
  clock: createNodeClock(),
  connections: createNodeConnections(),
  datagrams: createNodeDatagrams(),
  programs: createNodePrograms(),
});
for await (const line of createInterface({ input: process.stdin })) {
  const answer: Answer = await obey(forwarder, JSON.parse(line) as Order).then(
    (isDone) => ({ isDone }),
    (error: unknown) => ({ isDone: false, problem: messageOf(error) }),
  );
  process.stdout.write(`${JSON.stringify(answer)}\n`);
}
process.exit(0);
