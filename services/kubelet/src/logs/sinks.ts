// The destinations of container logs: the cluster's log store, through the API server, and an OTLP collector.
import { type ResourceType, resources } from "@keelson/api";
import { AppError, utf8 } from "@keelson/base";
import type { ApiClient } from "@keelson/control";
import { otlpRequest, type SentChunk } from "@keelson/logs";
import type { HttpOrigin } from "@keelson/ports";
import { logSendMs } from "../limits.ts";

export type LogSink = {
  /** In metrics, and in the name of the checkpoint file. */
  readonly name: string;
  /** Returns the chunks that will never be accepted. Throws an AppError if the batch should be sent again. */
  send(chunks: readonly SentChunk[]): Promise<readonly SentChunk[]>;
};

const logNodes: ResourceType = { ...resources.nodes, group: "logs.keelson.io" };

export function storeSink(client: ApiClient, nodeName: string): LogSink {
  return {
    name: "store",
    send: async (chunks) => {
      const outcome = await client.createSubresource<{ rejected: number[] }>(logNodes, nodeName, "chunks", { chunks });
      if (outcome.ok) return outcome.object.rejected.flatMap((index) => chunks[index] ?? []);
      return rejectedBy(outcome.status.code ?? 500, outcome.status.message ?? "", chunks);
    },
  };
}

/** `path` is that of the collector's base URL. */
export function otlpSink(origin: HttpOrigin, path: string, nodeName: string): LogSink {
  return {
    name: "otlp",
    send: async (chunks) => {
      const response = await origin.request({
        method: "POST",
        target: `${path}/v1/logs`,
        headers: { "content-type": "application/json" },
        body: utf8(JSON.stringify(otlpRequest(chunks, nodeName))),
        timeoutMs: logSendMs,
      });
      response.cancel();
      return response.status < 300 ? [] : rejectedBy(response.status, "the collector rejected the request", chunks);
    },
  };
}

/** Only a fault in the batch itself is permanent. Anything else can be repaired while the lines wait in their files. */
function rejectedBy(code: number, message: string, chunks: readonly SentChunk[]): readonly SentChunk[] {
  if (code === 400 || code === 413) return chunks;
  throw new AppError("logs.unavailable", `${code}: ${message}`, { retryable: true });
}
