// A probe's payload survives a round trip, and no payload that another program sends makes the decoder throw.
import { utf8 } from "@keelson/base";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { suspectsMax } from "./limits.ts";
import { decodeProbe, encodeProbe } from "./probe-message.ts";

const message = fc.record(
  {
    token: fc.uint8Array({ minLength: 8, maxLength: 8 }),
    suspects: fc.array(fc.integer({ min: 0, max: 2 ** 32 - 1 }), { maxLength: suspectsMax }),
    peer: fc.stringMatching(/^[a-z0-9.-]{1,253}$/),
  },
  { noNullPrototype: true },
);

test("a message is decoded as it was encoded, also from the middle of a buffer", async () => {
  await fc.assert(
    fc.property(message, (sent) => {
      const packet = Uint8Array.of(1, 2, 3, ...encodeProbe(sent));
      expect(decodeProbe(packet.subarray(3))).toEqual(sent);
    }),
  );
});

test("any bytes give a bounded list of suspects, or no message", async () => {
  await fc.assert(
    fc.property(fc.boolean(), fc.uint8Array({ maxLength: 200 }), (hasMagic, rest) => {
      const decoded = decodeProbe(Uint8Array.of(...utf8(hasMagic ? "KLSN" : "ping"), ...rest));
      expect(decoded?.suspects.length ?? 0).toBeLessThanOrEqual(hasMagic ? Math.min(suspectsMax, rest.length / 4) : 0);
    }),
  );
});
