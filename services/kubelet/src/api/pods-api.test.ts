// Tests the Pods API over a real Unix socket.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createGrpcJsClient, createGrpcJsServer } from "@keelson/adapters/grpc-js";
import { decodeProtobuf, type Pod } from "@keelson/api";
import { rpcStatus } from "@keelson/ports";
import { silentTelemetry } from "@keelson/sim";
import { podsapi } from "@keelson/wire/external";
import { expect, onTestFinished, test } from "vitest";
import { podsApi } from "./pods-api.ts";

const { EventType, Pods } = podsapi;
const podOf = (uid: string, phase: string): Pod => ({ metadata: { name: uid, uid }, status: { phase } });
const decoded = (bytes: Uint8Array) => decodeProtobuf("core.v1.Pod", bytes);

test("pods are listed, read and watched, but only once all are known", async () => {
  const directory = mkdtempSync(join(tmpdir(), "keelson-pods-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  let pods: readonly Pod[] | undefined;
  const listeners = new Set<() => void>();
  const onChange = (listener: () => void) => {
    listeners.add(listener);
    return () => void listeners.delete(listener);
  };
  const methods = podsApi({ localPods: () => pods, onChange }, silentTelemetry.metrics);
  const listener = await createGrpcJsServer().listen(
    { address: `unix:${directory}/s`, tls: undefined, maxRequestBytes: 1_024 },
    methods,
  );
  const channel = createGrpcJsClient().connect(listener.address, undefined);
  onTestFinished(() => listener.close(0));
  onTestFinished(() => channel.close());
  const watch = () => {
    const stream = channel.stream(Pods.WatchPods);
    stream.send({});
    stream.end();
    const responses = stream.responses[Symbol.asyncIterator]();
    const next = async () => {
      const { type, pod } = (await responses.next()).value as podsapi.WatchPodsEvent;
      return [type, decoded(pod)];
    };
    return { stream, next };
  };
  await expect(channel.unary(Pods.ListPods, {})).rejects.toMatchObject({ status: rpcStatus.failedPrecondition });
  await expect(watch().next()).rejects.toMatchObject({ status: rpcStatus.failedPrecondition });

  pods = [podOf("a", "Pending"), podOf("b", "Running")];
  expect((await channel.unary(Pods.ListPods, {})).pods.map(decoded)).toMatchObject(pods.map((value) => ({ value })));
  expect(decoded((await channel.unary(Pods.GetPod, { podUid: "b" })).pod)).toMatchObject({ value: pods[1] });
  await expect(channel.unary(Pods.GetPod, { podUid: "c" })).rejects.toMatchObject({ status: rpcStatus.notFound });

  const { stream, next } = watch();
  expect([await next(), await next(), await next()].map(([type]) => type)).toEqual([
    EventType.ADDED,
    EventType.ADDED,
    EventType.INITIAL_SYNC_COMPLETE,
  ]);
  pods = [podOf("a", "Running")];
  for (const notify of listeners) notify();
  expect([await next(), await next()]).toMatchObject([
    [EventType.DELETED, { value: podOf("b", "Running") }],
    [EventType.MODIFIED, { value: podOf("a", "Running") }],
  ]);
  stream.cancel();
  await expect.poll(() => listeners.size, { timeout: 60_000 }).toBe(0);
});
