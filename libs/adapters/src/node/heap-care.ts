// Looks at the heap of this process now and then, and tells the engine what heap-policy.ts makes of it.
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { type HeapLook, heapLookMs, HeapPolicy } from "./heap-policy.ts";

/** Four times what is alive is the most that the engine would choose by itself. */
const roomyFlags = ["--heap-growing-percent=300", "--no-memory-reducer-favors-memory"];
const defaultFlags = ["--heap-growing-percent=0", "--memory-reducer-favors-memory"];

/** For as long as the process lives. To be called after its start: other flags make compiled modules on disk useless. */
export function careForHeap(): void {
  const policy = new HeapPolicy();
  let before = process.cpuUsage();
  let hasRoom = true;
  setRoom(hasRoom);
  setInterval(() => {
    const { system, user } = process.cpuUsage(before);
    const { room, giveBack } = policy.look({ ...sizes(), busyMs: (user + system) / 1_000 });
    if (room !== hasRoom) setRoom((hasRoom = room));
    if (giveBack) collect();
    before = process.cpuUsage();
  }, heapLookMs).unref();
}

function setRoom(room: boolean): void {
  for (const flag of room ? roomyFlags : defaultFlags) setFlagsFromString(flag);
}

function sizes(): Omit<HeapLook, "busyMs"> {
  const heap = getHeapStatistics();
  const young = getHeapSpaceStatistics().find(({ space_name }) => space_name === "new_space");
  return {
    oldBytes: heap.used_heap_size - (young?.space_used_size ?? 0),
    heldBytes: heap.total_physical_size + heap.external_memory,
  };
}

/** Everything, and back to the system. */
function collect(): void {
  setFlagsFromString("--expose-gc");
  const gc = runInNewContext("gc") as (options: { readonly type: "major"; readonly flavor: "last-resort" }) => void;
  gc({ type: "major", flavor: "last-resort" });
}
