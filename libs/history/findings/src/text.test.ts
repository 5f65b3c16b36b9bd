// Credentials are masked wherever programs usually print them, and the messages of Kubernetes stay whole.
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { presentable } from "./text.ts";

const places = [
  "postgres://shop:#@db:5432/shop",
  "redis://:#@cache",
  "shop:#@tcp(db:3306)/shop",
  "jdbc:mysql://db/shop?user=shop&password=#&ssl=true",
  "Server=db;User Id=shop;Pwd=#;",
  '{"level":"error","db_password":"#","port":1}',
  '{"msg":"config {\\"apiKey\\":\\"#\\"}"}',
  "DB_PASSWORD: #",
  "AWS_SECRET_ACCESS_KEY=#",
  "client_secret: #",
  "run --password # --verbose",
  '["--token","#"]',
  "Authorization: Bearer #",
  "Authorization: Basic #",
  "-----BEGIN RSA PRIVATE KEY-----\n#",
];

test.each(places)("the credential in %j is masked", async (place) => {
  await fc.assert(
    fc.property(
      fc.stringMatching(/^Zq[A-Za-z0-9+_.-]{6,30}$/),
      fc.integer({ min: 0, max: 1_000 }),
      (secret, padding) => {
        expect(presentable(`${"x".repeat(padding)} ${place.replace("#", secret)}`)).not.toContain("Zq");
      },
    ),
    { seed: 1, numRuns: 20 },
  );
});

test("a token is masked by its form alone", () => {
  expect(presentable(`got eyJ${"a".repeat(12)}.${"b".repeat(12)}.c and ghp_${"d".repeat(36)}`)).toBe("got *** and ***");
});

test.each([
  'secret "db" not found',
  "couldn't find key password in Secret shop/db",
  "Access denied for user 'shop'@'10.0.0.1' (using password: YES)",
  'failed to fetch token: serviceaccounts "web" not found',
  'Get "https://registry.test:5000/v2/": unauthorized',
  "names the image registry.test/app:1@sha256:0123, which does not exist",
])("%s stays as it is", (text) => {
  expect(presentable(text)).toBe(text);
});

test("the result is one line of bounded length, without characters that steer a terminal or the direction of text", () => {
  expect(presentable("a\r\nb\u0000\u009b\u202e")).toBe("a b\\u{0}\\u{9b}\\u{202e}");
  expect(presentable("x".repeat(100_000))).toHaveLength(1_001);
});
