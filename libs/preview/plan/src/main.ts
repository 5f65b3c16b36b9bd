// The child process of `planInChildProcess`: plans one change, and ends with its parent.
import { Readable } from "node:stream";
import { createNodeClock } from "@keelson/adapters/node";
import { messageOf } from "@keelson/base";
import type { HttpClientResponse } from "@keelson/ports";
import type { ToChild, ToParent } from "./child-protocol.ts";
import type { Send } from "./cluster/requests.ts";
import { planChange } from "./plan.ts";

const waiting = new Map<number, (response: HttpClientResponse) => void>();
let requests = 0;

function tell(message: ToParent): void {
  process.send?.(message);
}

const send: Send = (request) =>
  new Promise((resolve) => {
    waiting.set(++requests, resolve);
    tell({ type: "request", id: requests, request });
  });

process.on("disconnect", () => process.exit(0));
process.on("message", (message: ToChild) => {
  if (message.type === "response") {
    const { id, status, headers, body } = message;
    waiting.get(id)?.({ status, headers, body: Readable.from([body]), cancel: () => undefined });
    waiting.delete(id);
    return;
  }
  planChange(message.change, { send, clock: createNodeClock(), objectsMax: message.objectsMax }).then(
    (report) => tell({ type: "report", report }),
    (error: unknown) => tell({ type: "failure", message: messageOf(error) }),
  );
});
