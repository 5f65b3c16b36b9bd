// GC tuning: samples the heap periodically and applies the decisions of heap-policy.ts to V8.
import { getHeapSpaceStatistics, getHeapStatistics } from "node:v8";
import { optionalLibcFunction } from "../node/libc-function.ts";
import { type HeapSample, busySampleMs, HeapPolicy, type HeapSize } from "./heap-policy.ts";
import { bufferBytes, takeYoungCollections } from "./tune-program.ts";
import { collectAll, isGcTuningOn, setV8Flags } from "./v8.ts";

type Tuning = HeapSize | "streaming" | "trickling";

const mallocTrim = optionalLibcFunction("int malloc_trim(size_t)");

const buffersCounted = "--external-memory-accounted-in-global-limit";
const buffersApart = "--no-external-memory-accounted-in-global-limit";
const flagsOf: Readonly<Record<Tuning, readonly string[]>> = {
  // Left to itself, V8 lets a busy heap grow to four times its live size.
  small: ["--heap-growing-percent=100", "--no-memory-reducer-favors-memory", buffersApart],
  streaming: ["--heap-growing-percent=250", "--no-memory-reducer-favors-memory", buffersApart],
  trickling: ["--heap-growing-percent=30", "--no-memory-reducer-favors-memory", buffersApart],
  medium: ["--heap-growing-percent=50", "--memory-reducer-favors-memory", buffersApart],
  // Without an idle core, marking such a heap holds up requests for a second or more, so it is done less often.
  large: ["--heap-growing-percent=100", "--memory-reducer-favors-memory", buffersCounted],
};

/** Runs for the life of the process. Call it after startup, because changing V8 flags invalidates the compile cache. */
export function startGcTuning(): void {
  if (!isGcTuningOn()) return;
  const policy = new HeapPolicy();
  let before = process.cpuUsage();
  let told: Tuning = "small";
  let growsYoung = true;
  setV8Flags(flagsOf[told]);
  const lookAfter = (passedMs: number): void => void setTimeout(look, passedMs, passedMs).unref();
  const look = (passedMs: number): void => {
    const { system, user } = process.cpuUsage(before);
    const sample = { ...sizes(), passedMs, busyMs: (user + system) / 1_000, youngCollections: takeYoungCollections() };
    const { size, isStreaming, isTrickling, mayGrowYoung, giveBack, trimsMalloc, nextMs } = policy.look(sample);
    const tuning = isStreaming ? "streaming" : isTrickling ? "trickling" : size;
    if (tuning !== told) setV8Flags(flagsOf[tuning]);
    told = tuning;
    if (mayGrowYoung !== growsYoung) setV8Flags([`--semi-space-growth-factor=${mayGrowYoung ? 2 : 1}`]);
    growsYoung = mayGrowYoung;
    if (giveBack) collectAll();
    if (trimsMalloc) mallocTrim()?.(0);
    before = process.cpuUsage();
    lookAfter(nextMs);
  };
  lookAfter(busySampleMs);
}

function sizes(): Pick<HeapSample, "oldBytes" | "heldBytes" | "semiSpaceBytes"> {
  const heap = getHeapStatistics();
  const young = getHeapSpaceStatistics().find(({ space_name }) => space_name === "new_space");
  return {
    oldBytes: heap.used_heap_size - (young?.space_used_size ?? 0),
    semiSpaceBytes: (young?.space_used_size ?? 0) + (young?.space_available_size ?? 0),
    heldBytes: heap.total_physical_size + bufferBytes(),
  };
}
