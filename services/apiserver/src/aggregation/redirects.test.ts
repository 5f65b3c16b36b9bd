// Proves that an aggregated server's redirects do not reach the client, and that its other responses do.
import type { HttpClientResponse, HttpHeaders } from "@keelson/ports";
import { expect, it } from "vitest";
import { withoutRedirects } from "./redirects.ts";

it.each<[number, HttpHeaders, number]>([
  [302, { location: "https://elsewhere.example" }, 502],
  [304, {}, 304],
  [201, { location: "/made" }, 201],
])("%i with %j becomes %i, also in place of an upgrade", async (status, headers, expected) => {
  const response: HttpClientResponse = { status, headers, body: (async function* () {})(), cancel: () => undefined };
  const origin = withoutRedirects({
    request: async () => response,
    upgrade: async () => ({ switched: false, response }),
    close: () => undefined,
  });
  const request = { method: "GET", target: "/" };
  expect(await origin.request(request)).toMatchObject({ status: expected });
  expect(await origin.upgrade(request)).toMatchObject({ response: { status: expected } });
});
