// Chunks as the JSON form of OTLP's ExportLogsServiceRequest, with the attribute names of the semantic conventions.
import { type Line, parseLines, type SentChunk } from "./chunk.ts";
import { unixNanoseconds } from "./time.ts";

export function otlpRequest(chunks: readonly SentChunk[], node: string): object {
  return {
    resourceLogs: chunks.map((chunk) => ({
      resource: {
        attributes: attributes({
          "k8s.node.name": node,
          "k8s.namespace.name": chunk.namespace,
          "k8s.pod.name": chunk.pod,
          "k8s.pod.uid": chunk.uid,
          "k8s.container.name": chunk.container,
          "k8s.container.restart_count": chunk.restart,
        }),
      },
      scopeLogs: [{ scope: { name: "keelson-kubelet" }, logRecords: parseLines(chunk.lines).map(logRecord) }],
    })),
  };
}

function logRecord({ time, tag, text }: Line): object {
  const isDropped = tag === "d";
  return {
    timeUnixNano: unixNanoseconds(time),
    body: { stringValue: isDropped ? `${text} lines were dropped: the pod exceeded its log rate limit` : text },
    attributes: attributes(
      isDropped ? { "keelson.log.dropped": Number(text) } : { "log.iostream": tag === "e" ? "stderr" : "stdout" },
    ),
  };
}

function attributes(values: Readonly<Record<string, string | number>>): readonly object[] {
  return Object.entries(values).map(([key, value]) => ({
    key,
    value: typeof value === "string" ? { stringValue: value } : { intValue: String(value) },
  }));
}
