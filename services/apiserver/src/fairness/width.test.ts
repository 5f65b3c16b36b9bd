// Tests which requests are weighed by the number of objects that they read.
import { builtinKinds } from "@keelson/api";
import { parseQuery, parseRequestInfo } from "@keelson/rest";
import { createVirtualClock } from "@keelson/sim";
import { expect, it } from "vitest";
import type { RequestContext } from "../request/request-context.ts";
import { createTestServer } from "../testing/test-server.ts";
import { seatRequestOf } from "./width.ts";

it("a watch that begins with the current objects weighs as much as a list", async () => {
  const { server } = await createTestServer(
    createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve))),
  );
  const listOf = (text: string): unknown => {
    const query = parseQuery(text);
    const context = { info: parseRequestInfo("GET", "/api/v1/namespaces", query), query } as RequestContext;
    return seatRequestOf({ cache: server.cache, kinds: () => builtinKinds }, context).list;
  };
  expect(listOf("")).toMatchObject({ limit: 0 });
  for (const text of [
    "watch=1&limit=1",
    "watch=1&resourceVersion=0",
    "watch=1&resourceVersion=5&sendInitialEvents=true",
  ])
    expect(listOf(text)).toEqual(listOf(""));
  expect(listOf("watch=1&resourceVersion=5")).toBeUndefined();
});
