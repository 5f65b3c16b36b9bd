// Proves which of the store's rejections are final, and which make the client ask another member.
import { RpcError, rpcStatus } from "@keelson/ports";
import { expect, test } from "vitest";
import { mayHaveEffect, storeError } from "./store-errors.ts";

test("a message that is too large had no effect", () => {
  const error = new RpcError(
    rpcStatus.resourceExhausted,
    "grpc: received message larger than max (2622577 vs. 2097152)",
  );
  expect(storeError(error)).toMatchObject({ code: "store.too-large", retryable: false });
  expect(mayHaveEffect(error)).toBe(false);
});

test.each([
  ["etcdserver: key is not provided", "store.empty-key"],
  ["etcdserver: duplicate key given in txn request", "store.duplicate-key"],
  ["etcdserver: request is too large", "store.too-large"],
  ["etcdserver: authentication failed, invalid user ID or password", "store.failed"],
])("%s is %s", (text, code) => {
  expect(storeError(new RpcError(rpcStatus.invalidArgument, text))).toMatchObject({ code, retryable: false });
});

test.each([rpcStatus.unknown, rpcStatus.internal])("status %i is final only if the server has sent it", (status) => {
  expect(storeError(new RpcError(status, "no"))).toMatchObject({ code: "store.failed", retryable: false });
  const interrupted = new RpcError(status, "stream reset", { interrupted: true });
  expect(storeError(interrupted)).toMatchObject({ code: "store.unavailable", retryable: true });
  expect(mayHaveEffect(interrupted)).toBe(true);
});

test("a learner's rejection is a reason to ask the next member", () => {
  const error = new RpcError(rpcStatus.failedPrecondition, "etcdserver: rpc not supported for learner");
  expect(storeError(error)).toMatchObject({ code: "store.unavailable", retryable: true });
  expect(mayHaveEffect(error)).toBe(false);
});
