// Proves which partly received requests are evicted when their memory runs out.
import { expect, test } from "vitest";
import { PartialRequests } from "./partial-requests.ts";

function setUp() {
  const evicted: string[] = [];
  const request = (name: string) => ({ evict: () => void evicted.push(name) });
  return { requests: new PartialRequests(100), evicted, a: request("a"), b: request("b"), c: request("c") };
}

test("the request that has been silent longest is evicted", () => {
  const { requests, evicted, a, b, c } = setUp();
  for (const request of [a, b, a]) requests.update(request, 50);
  expect(evicted).toEqual([]);
  requests.update(c, 1);
  expect(evicted).toEqual(["b"]);
});

test("a request that is complete or cancelled holds nothing", () => {
  const { requests, evicted, a, b, c } = setUp();
  for (const request of [a, b]) requests.update(request, 50);
  requests.update(a, 0);
  requests.remove(b);
  requests.update(c, 100);
  expect(evicted).toEqual([]);
});

test("one request alone may exceed the limit", () => {
  const { requests, evicted, a, b } = setUp();
  requests.update(a, 10);
  requests.update(b, 200);
  requests.update(b, 300);
  expect(evicted).toEqual(["a"]);
});
