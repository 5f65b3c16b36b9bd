// Proves that discovery messages survive a round trip, and that no datagram throws or smuggles text into a file.
import { must } from "@keelson/base";
import type { MachineSettings } from "@keelson/lifecycle";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { announcementOf, decodeMessage, encodeMessage, senderOf } from "./discovery-message.ts";

const runs = { seed: 26, numRuns: 500 };
const name = fc.stringMatching(/^[a-z0-9][a-z0-9.-]{0,40}$/);
const generation = fc.record({ cluster: name, number: fc.nat(), token: name, signature: fc.base64String() });
const message = fc
  .tuple(
    name,
    fc.ipV4(),
    fc.option(fc.integer({ min: 1, max: 65_535 })),
    fc.option(generation),
    fc.boolean(),
    fc.boolean(),
  )
  .map(([own, address, port, record, asks, superseded]) => ({
    cluster: ["sha256:00"],
    machine: { name: own, address, ...(port !== null && { apiServer: `${address}:${port}` }) },
    ...(record !== null && { generation: { ...record } }),
    ...(asks && { asks }),
    ...(superseded && { superseded }),
  }));

test("a message comes back as it was sent", async () => {
  await fc.assert(
    fc.property(message, (sent) => {
      expect(decodeMessage(encodeMessage(sent))).toEqual(sent);
    }),
    runs,
  );
});

test("an announcement has the fields that every release reads", () => {
  const settings = { name: "cp-1", apiPort: 6443 } as MachineSettings;
  const record = { cluster: "id", number: 7, token: "t", signature: "AA==" };
  const sent = (servesApi: boolean, isSuperseded: boolean): unknown => {
    const announcement = { address: "10.0.0.1", servesApi, isSuperseded, generation: record };
    const bytes = encodeMessage({ cluster: [], ...senderOf(announcement, settings) });
    expect(announcementOf(must(decodeMessage(bytes), "a message"))).toEqual(announcement);
    return JSON.parse(bytes.toString());
  };
  const ofWorker = { v: 1, cluster: [], machine: { name: "cp-1", address: "10.0.0.1" }, generation: record };
  expect(sent(false, false)).toEqual(ofWorker);
  expect(sent(false, true)).toEqual({ ...ofWorker, superseded: true });
  expect(sent(true, false)).toEqual({ ...ofWorker, machine: { ...ofWorker.machine, apiServer: "10.0.0.1:6443" } });
});

test("any bytes, and any JSON, are rejected without an exception", async () => {
  const datagram = fc.oneof(
    fc.uint8Array(),
    fc.json().map((text) => Buffer.from(text)),
  );
  await fc.assert(
    fc.property(datagram, (bytes) => {
      expect(decodeMessage(bytes)).toBeUndefined();
    }),
    runs,
  );
});

test("whatever a field holds, what is accepted is safe in a hosts file and in a URL", async () => {
  const field = fc.constantFrom("name", "address", "apiServer");
  const value = fc.oneof(fc.jsonValue(), fc.constantFrom("a b", "a\n10.0.0.9 b", "10.0.0.1:1/x", '10.0.0.1"'));
  await fc.assert(
    fc.property(message, field, value, (sent, key, odd) => {
      const changed = { v: 1, ...sent, machine: { ...sent.machine, [key]: odd } };
      const machine = decodeMessage(Buffer.from(JSON.stringify(changed)))?.machine;
      if (machine === undefined) return;
      expect(`${machine.address} ${machine.name} ${machine.apiServer ?? ""}`).toMatch(/^[\d.]+ [a-z0-9.-]+ [\d.:]*$/);
    }),
    runs,
  );
});
