// Tests the conversion of Docker's log records.
import { expect, test } from "vitest";
import { text, utf8 } from "./bytes.ts";
import { toCriLogRecord } from "./docker-log.ts";

test.each([
  [String.raw`{"log":"\"a\" \u003cé\n","stream":"stdout","time":"T"}`, 'T stdout F "a" <é'],
  [String.raw`{"log":"half","stream":"stderr","attrs":{"tag":"x"},"time":"T"}`, "T stderr P half"],
  [String.raw`{"log":"\n","stream":"stdout","time":"T"}`, "T stdout F "],
  ['{"log":"half-written rec', ""],
  ['{"log":1,"stream":"stdout","time":"T"}', ""],
  ['{"level":"info"}', ""],
  ['T stdout F {"log":"a"}', 'T stdout F {"log":"a"}'],
])("%s", (record, converted) => {
  expect(text(toCriLogRecord(utf8(record)))).toBe(converted);
});
