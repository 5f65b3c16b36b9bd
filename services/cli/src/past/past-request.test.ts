// Proves how a request for a past state is translated into a request to the live API server.
import { expect, test } from "vitest";
import { pastRequestOf } from "./past-request.ts";

const exact = "resourceVersion=7&resourceVersionMatch=Exact&skipErased=true";
const named = (list: string, name: string) => ({
  kind: "get",
  name,
  target: `${list}?fieldSelector=metadata.name%3D${name}&${exact}`,
});

test.each([
  ["/api/v1/namespaces/d/pods?limit=500", { kind: "list", target: `/api/v1/namespaces/d/pods?limit=500&${exact}` }],
  ["/api/v1/pods?resourceVersion=0", { kind: "list", target: `/api/v1/pods?${exact}` }],
  ["/api/v1/pods?continue=abc&limit=2", { kind: "list", target: "/api/v1/pods?continue=abc&limit=2&skipErased=true" }],
  ["/api/v1/namespaces", { kind: "list", target: `/api/v1/namespaces?${exact}` }],
  ["/api/v1/nodes/n1", named("/api/v1/nodes", "n1")],
  ["/api/v1/namespaces/d", named("/api/v1/namespaces", "d")],
  ["/api/v1/namespaces/d/status", named("/api/v1/namespaces", "d")],
  ["/apis/apps/v1/namespaces/d/deployments/web/status", named("/apis/apps/v1/namespaces/d/deployments", "web")],
  ["/api/v1/pods?watch=true&resourceVersion=7", { kind: "watch", target: undefined, hasBookmark: false }],
  ["/api/v1/pods?watch=1", { kind: "watch", target: `/api/v1/pods?${exact}`, hasBookmark: false }],
  [
    "/api/v1/pods?watch=true&sendInitialEvents=true&resourceVersion=9",
    { kind: "watch", target: `/api/v1/pods?${exact}`, hasBookmark: true },
  ],
  ["/apis/apps/v1", { kind: "passed", target: "/apis/apps/v1" }],
  ["/openapi/v3/apis/apps/v1?hash=1", { kind: "passed", target: "/openapi/v3/apis/apps/v1?hash=1" }],
  ["/apis/metrics.k8s.io/v1beta1/nodes", { kind: "metrics" }],
])("GET %s", (asked, expected) => {
  expect(pastRequestOf("GET", asked, 7)).toEqual(expected);
});

test.each([
  ["GET", "/api/v1/namespaces/d/pods/web/log"],
  ["GET", "/api/v1/namespaces/d/pods/web/exec?command=sh"],
  ["DELETE", "/api/v1/namespaces/d/pods/web"],
  ["POST", "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews/../../../apps/v1/namespaces/d/deployments"],
])("%s %s is rejected", (method, asked) => {
  expect(pastRequestOf(method, asked, 7).kind).toBe("rejected");
});
