// Proves that the relay reads a component's metrics with the monitoring password, and sends it to no server that has no use for it.
import { utf8 } from "@keelson/base";
import type { HttpClient, HttpRequest, HttpResponse } from "@keelson/ports";
import { createMemoryDisk, createVirtualClock } from "@keelson/sim";
import { expect, test } from "vitest";
import { createTestServer } from "../testing/test-server.ts";
import { relayHandler } from "./component-relay.ts";

const authorization = `Basic ${btoa("keelson:secret")}`;

test.each([
  ["kube-controller-manager", "/metrics", authorization],
  ["kube-scheduler", "/flagz", authorization],
  ["kube-dns", "/metrics", undefined],
] as const)("%s, %s", async (name, path, expected) => {
  const sent: unknown[] = [];
  const http: HttpClient = {
    origin: () => ({
      request: async ({ headers }) => {
        sent.push(headers?.["authorization"]);
        const body = (async function* () {
          yield utf8("up 1");
        })();
        return { status: 200, headers: {}, body, cancel: () => undefined };
      },
      upgrade: () => Promise.reject(new Error("unused")),
      close: () => undefined,
    }),
  };
  const clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  const files = { disk: createMemoryDisk(), readFile: () => "secret\n", print: () => undefined };
  const { server } = await createTestServer(clock, ["--monitoring-password-file=/password"], http, {}, { files });
  const clientCertificate = { commonName: "admin", organizations: ["system:masters"] };
  const request = { method: "GET", path, query: "", headers: {}, remoteAddress: "192.0.2.1", clientCertificate };
  const statuses: number[] = [];
  const ignore = (): void => undefined;
  const response = { head: (status: number) => statuses.push(status), end: ignore, onClose: ignore };
  const handler = relayHandler(server, { name, host: "127.0.0.1", port: 1 });
  await handler(request as unknown as HttpRequest, response as unknown as HttpResponse);
  expect({ statuses, sent }).toEqual({ statuses: [200], sent: [expected] });
});
