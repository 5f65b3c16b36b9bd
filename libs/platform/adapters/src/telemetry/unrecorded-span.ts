// Spans of a process that exports no traces. They only carry a trace context, so that the causes stored with revisions link up.
import { toHex } from "@keelson/base";
import type { Span, SpanOptions } from "@keelson/ports";
import { createNodeEntropy } from "../node/entropy.ts";
import { parseTraceParent, renderTraceParent } from "./trace-parent.ts";

const entropy = createNodeEntropy();

export function unrecordedSpan(_name: string, options: SpanOptions = {}): Span {
  const parent = options.parent === undefined ? undefined : parseTraceParent(options.parent);
  const traceId = parent?.traceId ?? toHex(entropy.bytes(16));
  return {
    traceparent: renderTraceParent({
      traceId,
      spanId: toHex(entropy.bytes(8)),
      traceFlags: parent?.traceFlags ?? 0,
    }),
    set: () => undefined,
    event: () => undefined,
    end: () => undefined,
  };
}
