// Proves that the server answers on a Unix socket, passes a handler's status on, and reports a socket that it cannot create.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { RpcError, rpcStatus, unary } from "@keelson/ports";
import { podresources } from "@keelson/wire/external";
import { createGrpcJsClient, createGrpcJsServer } from "./mod.ts";

test("unary calls on a Unix socket", async () => {
  const directory = mkdtempSync(join(tmpdir(), "keelson-grpc-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const { Get, List } = podresources.PodResourcesLister;
  const get = unary(Get, ({ podName: name }) =>
    name === ""
      ? Promise.reject(new RpcError(rpcStatus.notFound, "no pod"))
      : Promise.resolve({ podResources: { name } }),
  );
  const listen = (path: string) =>
    createGrpcJsServer().listen({ address: `unix:${directory}/${path}`, tls: undefined, maxRequestBytes: 64 }, [get]);
  const listener = await listen("a.sock");
  const channel = createGrpcJsClient().connect(listener.address, undefined);
  expect(await channel.unary(Get, { podName: "web" })).toMatchObject({ podResources: { name: "web" } });
  await expect(channel.unary(Get, {})).rejects.toMatchObject({ status: rpcStatus.notFound, message: "no pod" });
  await expect(channel.unary(Get, { podName: "x".repeat(99) })).rejects.toMatchObject({
    status: rpcStatus.resourceExhausted,
  });
  await expect(channel.unary(List, {})).rejects.toMatchObject({ status: rpcStatus.unimplemented });
  await expect(listen("missing/a.sock")).rejects.toMatchObject({ code: "net.address-in-use" });
  await listener.close(0);
  channel.close();
});
