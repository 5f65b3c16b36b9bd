// Proves how a request for a past state is translated into a request to the live API server.
import { expect, test } from "vitest";
import { readOf } from "./past-server.ts";

const exact = "resourceVersion=7&resourceVersionMatch=Exact";

test.each([
  ["/api/v1/namespaces/d/pods?limit=500", `/api/v1/namespaces/d/pods?limit=500&${exact}`, undefined],
  ["/api/v1/pods", `/api/v1/pods?${exact}`, undefined],
  ["/api/v1/nodes/n1", `/api/v1/nodes?fieldSelector=metadata.name%3Dn1&${exact}`, "n1"],
  ["/api/v1/namespaces/d", `/api/v1/namespaces?fieldSelector=metadata.name%3Dd&${exact}`, "d"],
  ["/api/v1/namespaces", `/api/v1/namespaces?${exact}`, undefined],
  [
    "/apis/apps/v1/namespaces/d/deployments/web",
    `/apis/apps/v1/namespaces/d/deployments?fieldSelector=metadata.name%3Dweb&${exact}`,
    "web",
  ],
  ["/apis/apps/v1", "/apis/apps/v1", undefined],
  ["/api/v1", "/api/v1", undefined],
  ["/openapi/v3/apis/apps/v1?hash=1", "/openapi/v3/apis/apps/v1?hash=1", undefined],
])("%s", (asked, target, name) => {
  expect(readOf(asked, 7)).toEqual({ target, name });
});

test.each(["/api/v1/namespaces/d/pods/web/log", "/api/v1/pods?watch=true"])("%s has no past", (asked) => {
  expect(typeof readOf(asked, 7)).toBe("string");
});
