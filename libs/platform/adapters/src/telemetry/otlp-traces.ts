// Spans recorded by the OpenTelemetry SDK and exported over OTLP/HTTP in batches.
import { context, type Link, type SpanContext, SpanKind, SpanStatusCode, trace } from "@opentelemetry/api";
import { OTLPTraceExporter } from "@opentelemetry/exporter-trace-otlp-http";
import type { Resource } from "@opentelemetry/resources";
import {
  AlwaysOnSampler,
  BatchSpanProcessor,
  ParentBasedSampler,
  TraceIdRatioBasedSampler,
  TracerProvider,
} from "@opentelemetry/sdk-trace";
import { messageOf } from "@keelson/base";
import type { SpanOptions, TraceParent } from "@keelson/ports";
import { attributeLengthMax, exportQueueMax } from "./limits.ts";
import type { Sampling } from "./otlp-settings.ts";
import { parseTraceParent, renderTraceParent, type Tracing } from "./trace-parent.ts";

const spanKinds = {
  internal: SpanKind.INTERNAL,
  server: SpanKind.SERVER,
  client: SpanKind.CLIENT,
  producer: SpanKind.PRODUCER,
  consumer: SpanKind.CONSUMER,
} as const;

export function exportTraces(
  resource: Resource,
  { url, sampling }: { readonly url: string; readonly sampling: Sampling },
): Tracing {
  const root = sampling.ratio === 1 ? new AlwaysOnSampler() : new TraceIdRatioBasedSampler(sampling.ratio);
  const provider = new TracerProvider({
    resource,
    sampler: sampling.parentBased ? new ParentBasedSampler({ root }) : root,
    spanLimits: { attributeValueLengthLimit: attributeLengthMax },
    spanProcessors: [
      new BatchSpanProcessor({ exporter: new OTLPTraceExporter({ url }), maxQueueSize: exportQueueMax }),
    ],
  });
  const tracer = provider.getTracer("keelson");
  return {
    span: (name, options: SpanOptions = {}) => {
      const parent = options.parent === undefined ? undefined : remote(options.parent);
      const base = parent === undefined ? context.active() : trace.setSpanContext(context.active(), parent);
      const links: Link[] = (options.links ?? []).flatMap((link) => {
        const linked = remote(link);
        return linked === undefined ? [] : [{ context: linked }];
      });
      const kind = spanKinds[options.kind ?? "internal"];
      const span = tracer.startSpan(name, { kind, links, attributes: { ...options.attributes } }, base);
      return {
        traceparent: renderTraceParent(span.spanContext()),
        set: (key, value) => void span.setAttribute(key, value),
        event: (label, attributes) => void span.addEvent(label, { ...attributes }),
        end: (error) => {
          if (error !== undefined) span.setStatus({ code: SpanStatusCode.ERROR, message: messageOf(error) });
          span.end();
        },
      };
    },
    shutdown: () => provider.shutdown(),
  };
}

function remote(header: TraceParent): SpanContext | undefined {
  const parsed = parseTraceParent(header);
  return parsed === undefined ? undefined : { ...parsed, isRemote: true };
}
