// Tests that a peer is dialled where it listens, for each form of its URL.
import { expect, test } from "vitest";
import { dialTargetOf } from "./store-url.ts";

test.each([
  ["http://10.0.0.1:2380", "10.0.0.1:2380", false],
  ["HTTPS://peer-1:2380/", "peer-1:2380", true],
  ["https://[fe80::1%25eth0]:2380", "[fe80::1%eth0]:2380", true],
  ["unix:///run/store/peer", "unix:/run/store/peer", false],
  ["unixs:/run/store/peer", "unix:/run/store/peer", true],
  ["https://peer-1/raft", "peer-1", true],
])("%s is dialled at %s", (url, address, secure) => {
  expect(dialTargetOf(url)).toMatchObject({ address, secure });
});
