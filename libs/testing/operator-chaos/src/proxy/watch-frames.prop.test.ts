// Proves that the events of a watch are found wherever its chunks end.
import { concatBytes, createPrng } from "@keelson/base";
import { expect, test } from "vitest";
import { WatchFrames } from "./watch-frames.ts";

test.each(["application/json", "application/vnd.kubernetes.protobuf;stream=watch"])("%s", (type) => {
  const prng = createPrng(type);
  for (let round = 0; round < 50; round++) {
    const events = Array.from({ length: 4 }, () => {
      const length = prng.below(300);
      if (type.includes("json")) return Uint8Array.from([...Array.from({ length }, () => 32 + prng.below(200)), 10]);
      return Uint8Array.from([0, 0, length >> 8, length & 255, ...Array.from({ length }, () => prng.below(12))]);
    });
    const body = concatBytes(events);
    const frames = new WatchFrames(type);
    const found: Uint8Array[] = [];
    for (let at = 0, end = 0; at < body.length; at = end) {
      end = at + 1 + prng.below(prng.pick([3, 400]));
      found.push(...frames.push(body.subarray(at, end)));
    }
    expect(found.map((frame) => frame.join())).toEqual(events.map((event) => event.join()));
  }
});
