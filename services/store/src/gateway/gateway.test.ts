// Proves that the gateway has a path for every RPC it should have, cuts streams of requests into messages wherever they
// are split, and lets no page of another site in.
import { utf8 } from "@keelson/base";
import { expect, test } from "vitest";
import { jsonMethods } from "@keelson/wire";
import * as fc from "fast-check";
import { jsonObjects } from "./json-values.ts";
import { gatewayRoutes } from "./routes.ts";
import { checkWebRequest } from "./web-guard.ts";

test("every RPC but RangeStream has a path", () => {
  const served = new Set(gatewayRoutes.values());
  expect(Object.keys(jsonMethods).filter((path) => !served.has(path))).toEqual(["/etcdserverpb.KV/RangeStream"]);
});

async function objectsOf(text: string, pieceBytes: number, bytesMax = 1 << 20): Promise<string[]> {
  const bytes = utf8(text);
  async function* pieces(): AsyncGenerator<Uint8Array> {
    for (let at = 0; at < bytes.length; at += pieceBytes) yield bytes.subarray(at, at + pieceBytes);
  }
  const texts: string[] = [];
  for await (const object of jsonObjects(pieces(), bytesMax)) texts.push(object);
  return texts;
}

test("objects are found whatever they hold, whatever stands between them, and wherever the stream is split", async () => {
  const object = fc.dictionary(fc.string({ unit: "grapheme" }), fc.jsonValue());
  const objects = fc.array(fc.tuple(object, fc.constantFrom("", " ", "\n", "\r\n\t")), { minLength: 1 });
  const trailers = fc.constantFrom("", '{"cut', "5", "]", '{"a":"}');
  await fc.assert(
    fc.property(objects, trailers, fc.integer({ min: 1, max: 200 }), async (parts, rest, pieceBytes) => {
      const texts = parts.map(([value]) => JSON.stringify(value));
      expect(await objectsOf(parts.map(([, gap], i) => texts[i] + gap).join("") + rest, pieceBytes)).toEqual(texts);
    }),
    { seed: 1 },
  );
});

test("a stream must start with an object, and the size limit applies to each object", async () => {
  for (const text of ["[]", '{"a":']) await expect(objectsOf(text, 2)).rejects.toThrow("not a JSON object");
  expect(await objectsOf('{"a":1}'.repeat(9), 3, 7)).toHaveLength(9);
  await expect(objectsOf('{"a":10}', 3, 7)).rejects.toMatchObject({ code: "http.body-too-large" });
});

test("a request with an Origin must be listed in --cors", () => {
  const authorizer = (headers: Record<string, string>, origins: string[] = [], hosts: string[] = []) =>
    checkWebRequest({ headers }, { origins, hosts }, false);
  expect(authorizer({ host: "store:2379" })).toEqual({ allowed: true, headers: {} });
  expect(authorizer({ host: "store:2379", origin: "http://evil.test" })).toMatchObject({ allowed: false, status: 403 });
  expect(authorizer({ host: "127.0.0.1:2379", origin: "http://127.0.0.1:2379" }).allowed).toBe(true);
  expect(authorizer({ host: "rebound.test:2379", origin: "http://rebound.test:2379" }).allowed).toBe(false);
  expect(authorizer({ origin: "http://ui.test" }, ["http://ui.test"])).toMatchObject({
    allowed: true,
    headers: { "access-control-allow-origin": "http://ui.test" },
  });
  expect(authorizer({ origin: "http://any.test" }, ["*"])).toMatchObject({
    headers: { "access-control-allow-origin": "*" },
  });
});

test("without TLS only hosts on the list are answered, and addresses, which nobody can point elsewhere", () => {
  const rules = { origins: [], hosts: ["store.test"] };
  const allowed = (host: string, secure = false) => checkWebRequest({ headers: { host } }, rules, secure).allowed;
  expect(["store.test:2379", "localhost:2379", "127.0.0.1:2379", "[::1]:2379"].map((host) => allowed(host))).toEqual([
    true,
    true,
    true,
    true,
  ]);
  expect(allowed("evil.test:2379")).toBe(false);
  expect(allowed("evil.test:2379", true)).toBe(true);
});
