// Proves that a port with several URLs gets one listener that serves all of them.
import { parseStoreUrl } from "@keelson/replication";
import { expect, test } from "vitest";
import { portsOf } from "./urls.ts";

test.each([
  [["http://h:1"], [{ address: "h:1", secure: false, plain: true }]],
  [["https://h:1"], [{ address: "h:1", secure: true, plain: false }]],
  [["http://h:1", "https://h:1"], [{ address: "h:1", secure: true, plain: true }]],
  [
    ["https://h:1", "http://h:2", "https://h:1"],
    [
      { address: "h:1", secure: true, plain: false },
      { address: "h:2", secure: false, plain: true },
    ],
  ],
])("%j", (urls, ports) => {
  expect(portsOf(urls.flatMap((url) => parseStoreUrl(url) ?? []))).toEqual(ports);
});
