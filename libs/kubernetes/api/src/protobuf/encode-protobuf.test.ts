// Tests that any stored value encodes to a readable message, so that one bad object cannot break every watch.
import * as fc from "fast-check";
import { must } from "@keelson/base";
import { expect, test } from "vitest";
import { decodeProtobuf } from "./decode-protobuf.ts";
import { encodeProtobuf } from "./encode-protobuf.ts";
import { findMessage } from "./message-table.ts";

const throughProtobuf = (name: string, value: Record<string, unknown>) =>
  decodeProtobuf(name, must(encodeProtobuf(name, value), "there is such a message"));

test.each(["core.v1.PodSpec", "meta.v1.ObjectMeta", "core.v1.Secret", "core.v1.ServicePort", "core.v1.NodeStatus"])(
  "%s with any JSON in each field",
  async (name) => {
    const { fields } = must(findMessage(name), "there is such a message");
    const values = fc.record(Object.fromEntries(fields.map(({ json }) => [json, fc.jsonValue({ maxDepth: 2 })])));
    await fc.assert(
      fc.property(values, (value) => throughProtobuf(name, value).ok),
      { seed: 1, numRuns: 50 },
    );
  },
);

test("the greatest number of 64 bits stays positive", () => {
  expect(throughProtobuf("core.v1.Toleration", { tolerationSeconds: 2 ** 63 })).toMatchObject({
    value: { tolerationSeconds: 2n ** 63n - 1n },
  });
});
