// Proves that what a pod has written loses the values of its Secrets in their common forms, and that a log is withheld if
// they are not known.
import type { JsonObject } from "@keelson/api";
import type { Diagnosis } from "@keelson/findings";
import { builtinRef } from "@keelson/history";
import type { HistoryClient } from "@keelson/history/client";
import { SecretMask } from "@keelson/history/redaction";
import type { Clock } from "@keelson/ports";
import { expect, test } from "vitest";
import { liveSecrets, PodSecrets } from "./pod-secrets.ts";
import { type LogsRead, readLogs } from "./read-logs.ts";

const time = "2026-01-12T12:00:00.12Z ";
const pod = { metadata: { name: "web", uid: "1" }, spec: { volumes: [{ name: "db", secret: { secretName: "db" } }] } };
const values = ["p@ss/word", "12", "first-line\nsecond-line\n", "abcdefgh", "efghijkl", "a-rather-long-value"];
const secret = {
  metadata: { name: "db" },
  data: Object.fromEntries(values.map((value, i) => [`key${i}`, btoa(value)])),
};

function podSecrets(all: SecretMask, status = 200): PodSecrets {
  const history = { get: async () => ({ items: [{ before: { data: { key0: btoa("rotated") } } }] }) };
  const json = async () =>
    status === 200 ? { ok: true as const, body: secret } : { ok: false as const, status, message: "" };
  return new PodSecrets(liveSecrets({ json }, history as unknown as HistoryClient), all);
}

function read(log: string, { secretStatus = 200, limitBytes = 1_000, all = new SecretMask() } = {}): Promise<LogsRead> {
  const requests = { clock: { monoMs: () => 0 } as Clock, text: async () => ({ ok: true as const, body: log }) };
  const request = { namespace: "shop", pod: "web", container: "app", isPrevious: false, tailLines: 10, limitBytes };
  const secrets = podSecrets(all, secretStatus);
  return readLogs(requests, [request], { budgetMs: 1, maskOf: () => secrets.maskOf(pod) });
}

test.each([
  ["login with p@ss/word failed", "login with *** failed"],
  ["db://app:p%40ss%2Fword@db", "db://app:***@db"],
  [`header ${btoa("p@ss/word")}`, "header ***"],
  ["pin 12, port 8123", "pin ***, port 8123"],
  ["second-line", "***"],
  ["xabcdefghijklx", "x***x"],
  ["started with rotated", "started with ***"],
  ["MIIEvQIBADANBgkqhkiG9w0BAQEFAASC".repeat(2), "***"],
  ["0123456789abcdef".repeat(4), "0123456789abcdef".repeat(4)],
])("%s becomes %s", async (line, masked) => {
  expect((await read(`${time}${line}\n`)).logs[0]?.lines).toEqual([`${time}${masked}`]);
});

test("a line that the limit has cut within a value is dropped", async () => {
  const log = "whole\nwith a-rather-lo";
  expect((await read(log, { limitBytes: log.length })).logs[0]?.lines).toEqual(["whole"]);
});

test.each([403, 500])("the log is withheld if reading a Secret gives %i", async (secretStatus) => {
  const { logs, unknown } = await read("p@ss/word\n", { secretStatus });
  expect(logs).toEqual([]);
  expect(unknown[0]?.text).toContain("secret/db cannot be read");
});

test("a termination message and a probe's output lose short values too", async () => {
  const ref = builtinRef("pods", "shop", "web");
  const withMessage = (message: string): JsonObject => ({
    ...pod,
    status: { containerStatuses: [{ lastState: { terminated: { message } } }] },
  });
  const probe = (output: string): JsonObject => ({
    reason: "Unhealthy",
    involvedObject: { uid: "1" },
    message: `Readiness probe failed: ${output}`,
  });
  const objects = [
    { ref, object: withMessage("bad pin 12") },
    { ref: builtinRef("events", "shop", "web.1"), object: probe("p@ss/word is wrong") },
  ];
  const masked = await podSecrets(new SecretMask()).maskMessages(objects, {
    findings: [{ ref }],
  } as unknown as Diagnosis);
  expect(masked.map(({ object }) => object)).toEqual([withMessage("bad pin ***"), probe("*** is wrong")]);
});

test("the rest of an answer loses the long values, and keeps names that equal a short one", async () => {
  const all = new SecretMask();
  await read("a line\n", { all });
  expect(all.maskAnswer({ texts: ["pod/abcdefgh said a-rather-long-value"] })).toEqual({
    texts: ["pod/abcdefgh said ***"],
  });
});
