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

test("a learner's rejection is a reason to ask the next member", () => {
  const error = new RpcError(rpcStatus.failedPrecondition, "etcdserver: rpc not supported for learner");
  expect(storeError(error)).toMatchObject({ code: "store.unavailable", retryable: true });
  expect(mayHaveEffect(error)).toBe(false);
});
