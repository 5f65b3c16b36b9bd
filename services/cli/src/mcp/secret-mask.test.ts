// Proves that a log loses the values of its pod's Secrets in their common forms, and is withheld if they are not known.
import { expect, test } from "vitest";
import { concatBytes, text, utf8 } from "@keelson/base";
import type { ClusterApi } from "../command.ts";
import { SecretMask } from "./secret-mask.ts";

const podPath = "/api/v1/namespaces/shop/pods/web";
const time = "2026-01-12T12:00:00.12Z ";
const pod = { metadata: { name: "web" }, spec: { volumes: [{ name: "db", secret: { secretName: "db" } }] } };
const values = ["p@ss/word", "12", "first-line\nsecond-line\n", "abcdefgh", "efghijkl", "a-rather-long-value"];
const secret = {
  metadata: { name: "db" },
  data: Object.fromEntries(values.map((value, i) => [`key${i}`, btoa(value)])),
};

async function logThrough(mask: SecretMask, log: string, { secretStatus = 200, limitBytes = 1_000 } = {}) {
  const api: ClusterApi = {
    request: async ({ target }) => {
      const isSecret = target === "/api/v1/namespaces/shop/secrets/db";
      const body = target.includes("/log") ? log : JSON.stringify(isSecret ? secret : pod);
      const status = isSecret ? secretStatus : 200;
      return {
        status,
        headers: { "content-type": "application/json" },
        body: ReadableStream.from([utf8(body)]),
        cancel: () => undefined,
      };
    },
  };
  const target = `${podPath}/log?limitBytes=${limitBytes}`;
  const { body } = await mask.guard(api).request({ method: "GET", target, headers: {} });
  return text(concatBytes(await Array.fromAsync(body)));
}

test.each([
  ["login with p@ss/word failed", "login with *** failed"],
  ["db://app:p%40ss%2Fword@db", "db://app:***@db"],
  [`header ${btoa("p@ss/word")}`, "header ***"],
  ["pin 12, port 8123", "pin ***, port 8123"],
  ["second-line", "***"],
  ["xabcdefghijklx", "x***x"],
])("%s becomes %s", async (line, masked) => {
  expect(await logThrough(new SecretMask(), `${time}${line}\n`)).toBe(`${time}${masked}\n`);
});

test("a line that the limit has cut within a value is dropped", async () => {
  const log = "whole\nwith a-rather-lo";
  expect(await logThrough(new SecretMask(), log, { limitBytes: log.length })).toBe("whole\n");
});

test.each([403, 500])("the log is withheld if reading a Secret gives %i", async (secretStatus) => {
  const answer = await logThrough(new SecretMask(), "p@ss/word\n", { secretStatus });
  expect(answer).toContain("secret/db cannot be read");
  expect(answer).not.toContain("p@ss/word");
});

test("the rest of an answer loses the long values, and keeps names that equal a short one", async () => {
  const mask = new SecretMask();
  await logThrough(mask, "");
  expect(mask.maskAnswer("pod/abcdefgh said a-rather-long-value")).toBe("pod/abcdefgh said ***");
});
