// Proves the form of the OTLP export, and which of a collector's answers make the kubelet try again.
import { text } from "@keelson/base";
import type { HttpClientRequest, HttpOrigin } from "@keelson/ports";
import { expect, test } from "vitest";
import { type LogSink, otlpSink } from "./sinks.ts";

const lines = "2026-01-31T12:00:00.000000007Z e oops\n2026-01-31T12:00:01.000000000Z d 12\n";
const chunk = { namespace: "shop", pod: "web", uid: "u", container: "app", restart: 2, resourceVersion: "1", lines };

function collector(status: number, received: HttpClientRequest[] = []): LogSink {
  const request = async (one: HttpClientRequest): Promise<unknown> => {
    received.push(one);
    return { status, cancel: () => undefined };
  };
  return otlpSink({ request } as HttpOrigin, "/otlp", "node-1");
}

test("lines and drops become log records of their container", async () => {
  const received: HttpClientRequest[] = [];
  expect(await collector(200, received).send([chunk])).toEqual([]);
  expect(received).toMatchObject([{ method: "POST", target: "/otlp/v1/logs" }]);
  const attributes: unknown = expect.arrayContaining([
    { key: "k8s.pod.name", value: { stringValue: "web" } },
    { key: "k8s.container.restart_count", value: { intValue: "2" } },
  ]);
  const logRecords = [
    {
      timeUnixNano: "1769860800000000007",
      body: { stringValue: "oops" },
      attributes: [{ key: "log.iostream", value: { stringValue: "stderr" } }],
    },
    { attributes: [{ key: "keelson.log.dropped", value: { intValue: "12" } }] },
  ];
  expect(JSON.parse(text(received[0]?.body ?? new Uint8Array()))).toMatchObject({
    resourceLogs: [{ resource: { attributes }, scopeLogs: [{ logRecords }] }],
  });
});

test("a batch is given up only if the collector finds fault with the batch", async () => {
  expect(await collector(400).send([chunk])).toEqual([chunk]);
  for (const status of [401, 429, 503])
    await expect(collector(status).send([chunk])).rejects.toMatchObject({ code: "logs.unavailable" });
});
