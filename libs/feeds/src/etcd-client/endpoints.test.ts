// Proves that a request beyond the store's message limit is a definite rejection, and not retried as overload.
import { RpcError, rpcStatus } from "@keelson/ports";
import { expect, test } from "vitest";
import { mayHaveEffect, storeError } from "./endpoints.ts";

test("a message that is too large had no effect", () => {
  const error = new RpcError(
    rpcStatus.resourceExhausted,
    "grpc: received message larger than max (2622577 vs. 2097152)",
  );
  expect(storeError(error)).toMatchObject({ code: "store.too-large", retryable: false });
  expect(mayHaveEffect(error)).toBe(false);
});
