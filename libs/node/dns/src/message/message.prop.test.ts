// Proves that messages round-trip, that another implementation decodes them the same way, and that no input makes the
// decoder throw.
import packet from "dns-packet";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { Answerer } from "../answerer.ts";
import { payloadBytesMax } from "../limits.ts";
import { readUpstreamResponse } from "../upstream-responses.ts";
import { ClusterZone } from "../zone/cluster-zone.ts";
import { decodeMessage } from "./decode.ts";
import { encodeMessage } from "./encode.ts";
import type { DnsRecord, Message, RecordData } from "./record.ts";

const label = fc.stringMatching(/^[a-z0-9_-]{1,12}$/);
const name = fc.array(label, { minLength: 1, maxLength: 5 }).map((labels) => labels.join("."));
const u16 = fc.nat(0xffff);
const u32 = fc.nat(0xffff_ffff);
const bytesOf = (minLength: number, maxLength: number): fc.Arbitrary<Uint8Array> =>
  fc.uint8Array({ minLength, maxLength });

const data: fc.Arbitrary<RecordData> = fc.oneof(
  fc.record({ kind: fc.constant("address" as const), address: fc.oneof(bytesOf(4, 4), bytesOf(16, 16)) }),
  fc.record({
    kind: fc.constant("name" as const),
    type: fc.constantFrom("CNAME" as const, "NS" as const, "PTR" as const),
    target: name,
  }),
  fc.record({ kind: fc.constant("service" as const), priority: u16, weight: u16, port: u16, target: name }),
  fc.record({ kind: fc.constant("text" as const), texts: fc.array(bytesOf(0, 30), { minLength: 1, maxLength: 3 }) }),
  fc.record({
    kind: fc.constant("authority" as const),
    server: name,
    mailbox: name,
    serial: u32,
    refreshSeconds: u32,
    retrySeconds: u32,
    expireSeconds: u32,
    absentSeconds: u32,
  }),
  fc.record({ kind: fc.constant("raw" as const), code: fc.constant(65_280), bytes: bytesOf(0, 20) }),
);
const record: fc.Arbitrary<DnsRecord> = fc.record({ name, ttlSeconds: u32, data });
const records = fc.array(record, { maxLength: 6 });
const message: fc.Arbitrary<Message> = fc.record({
  id: u16,
  flags: fc.constantFrom(0x8180, 0x8583, 0x0100),
  questions: fc.array(fc.record({ name, type: u16, class: fc.constant(1) }), { maxLength: 2 }),
  answers: records,
  authorities: records,
  additionals: records,
  edns: fc.option(fc.record({ payloadBytes: u16, version: fc.constant(0), isDnssecOk: fc.boolean() }), {
    nil: undefined,
  }),
});

test("a message is the same after the way to bytes and back, and others read the same names", async () => {
  await fc.assert(
    fc.property(message, (original) => {
      const { bytes } = encodeMessage(original);
      expect(decodeMessage(bytes)).toEqual(original);
      const others = packet.decode(Buffer.from(bytes));
      expect(others.id).toBe(original.id);
      expect(others.questions?.map((question) => question.name)).toEqual(original.questions.map((one) => one.name));
      expect(others.answers?.map((answer) => answer.name)).toEqual(original.answers.map((one) => one.name));
    }),
  );
});

const zone = new ClusterZone({ domain: "cluster.local", serverAddresses: [] });
zone.setService("default/web", { metadata: { name: "web" }, spec: { clusterIP: "10.96.0.7" } });
const answerer = new Answerer({ zone, isRecursive: true });
const query = encodeMessage({
  id: 7,
  flags: 0x0100,
  questions: [{ name: "web.default.svc.cluster.local", type: 1, class: 1 }],
  answers: [],
  authorities: [],
  additionals: [],
  edns: { payloadBytes: 4096, version: 0, isDnssecOk: false },
}).bytes;

/** Random bytes, and valid messages with some bytes changed or missing. */
const strange = fc.oneof(
  bytesOf(0, 64),
  fc
    .record({
      real: fc.oneof(
        fc.constant(query),
        message.map((one) => encodeMessage(one).bytes),
      ),
      changes: fc.array(fc.record({ at: u16, to: fc.nat(255) }), { maxLength: 4 }),
      length: u16,
    })
    .map(({ real, changes, length }) => {
      const changed = real.slice(0, length % 4 === 0 ? length % (real.length + 1) : real.length);
      for (const { at, to } of changes) if (changed.length > 0) changed[at % changed.length] = to;
      return changed;
    }),
);

test("any input gets a valid response that fits, is forwarded, or is ignored", async () => {
  const seen = { answer: 0, forwarded: 0, silence: 0, passed: 0 };
  await fc.assert(
    fc.property(strange, (bytes) => {
      decodeMessage(bytes);
      if (readUpstreamResponse(bytes, query) !== undefined) seen.passed++;
      const answer = answerer.answer(bytes, "datagram");
      seen[answer === undefined ? "silence" : answer instanceof Uint8Array ? "answer" : "forwarded"]++;
      if (!(answer instanceof Uint8Array)) return;
      expect(answer.length).toBeLessThanOrEqual(payloadBytesMax);
      expect(answer.subarray(0, 2)).toEqual(bytes.subarray(0, 2));
      expect(decodeMessage(answer)).toBeDefined();
    }),
    { numRuns: 500 },
  );
  expect([seen.answer, seen.forwarded, seen.silence].every((count) => count > 0)).toBe(true);
});
