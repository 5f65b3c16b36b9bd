// Records the moves of the floating IP as Events on this machine's Node. A machine that gives the address up often cannot reach
// the API just then, so each Event waits until it can be written, and keeps the time of its move.
import { randomBytes } from "node:crypto";
import { type Event, formatTime, resources } from "@keelson/api";
import { apiOf, refused } from "../api/api-access.ts";
import type { MachineFiles } from "../files.ts";
import { repeat } from "../repeat.ts";
import type { RunningTask } from "../task.ts";

/** Beyond this the oldest are dropped. The agent's log has them all. */
const waitingMax = 20;
const writeEveryMs = 500;
const writeTimeoutMs = 5_000;
/** The machine must stop promptly, also without an API. */
const finalWriteTimeoutMs = 500;

export type MoveNote = { readonly type: "Normal" | "Warning"; readonly reason: string; readonly message: string };

export type MoveEvents = Pick<RunningTask, "stop"> & { readonly record: (note: MoveNote) => void };

export function recordMoves(files: MachineFiles, node: string): MoveEvents {
  let waiting: readonly Event[] = [];
  const flush = async (timeoutMs: number): Promise<void> => {
    for (const event of waiting) {
      const client = apiOf(files.kubeconfig("kubelet"));
      const created = await client.create(resources.events, event, { timeoutMs }).finally(() => client.close());
      // A conflict means that an earlier attempt was stored.
      if (!created.ok && created.status.code !== 409) throw refused("an Event", created.status);
      waiting = waiting.filter((one) => one !== event);
    }
  };
  const task = repeat("record a move of the floating IP", async () => {
    await flush(writeTimeoutMs);
    return { againMs: writeEveryMs };
  });
  return {
    record: (note) => {
      const now = formatTime(Date.now());
      const event: Event = {
        metadata: { namespace: "default", name: `${node}.${randomBytes(8).toString("hex")}` },
        // As in a kubelet's Events, so that `kubectl describe node` lists them.
        involvedObject: { apiVersion: "v1", kind: "Node", name: node, uid: node },
        source: { component: "keelson-agent", host: node },
        firstTimestamp: now,
        lastTimestamp: now,
        count: 1,
        ...note,
      };
      waiting = [...waiting, event].slice(-waitingMax);
    },
    stop: async () => {
      await task.stop();
      await flush(finalWriteTimeoutMs).catch(() => undefined);
    },
  };
}
