// What a controller of the Gateway API reports about a Gateway, a listener or a route is a finding, unless the objects show the cause.
import type { JsonObject } from "@keelson/api";
import { expect, test } from "vitest";
import { type Case, inputOf, rootsOf } from "../../testing/cases.ts";
import { app, condition, object } from "../../testing/objects.ts";
import { gatewayGroup } from "../cluster/routes.ts";
import { diagnose } from "../diagnose.ts";

const definitions = Object.entries({ gateways: "Gateway", httproutes: "HTTPRoute" }).map(([plural, kind]) =>
  object("CustomResourceDefinition", `${plural}.${gatewayGroup}`, {
    spec: { group: gatewayGroup, names: { plural, kind }, scope: "Namespaced" },
  }),
);
const gateway = (status: JsonObject = condition("Programmed", "True")) =>
  object(`gateways.${gatewayGroup}`, "edge", { status });
const route = (...parents: readonly JsonObject[]) =>
  object(`httproutes.${gatewayGroup}`, "site", {
    spec: { parentRefs: [{ name: "edge" }], rules: [{ backendRefs: [{ name: "web", port: 80 }] }] },
    status: { parents },
  });
const accepted = condition("Accepted", "True");
const unmet = (name: string, type: string): string =>
  `ConditionUnmet ${name.replace("/", `.${gatewayGroup}/`)} is not ${type}`;

test.for<Case>([
  ["all is accepted", [gateway(), route(accepted)]],
  [
    "a Gateway is not programmed",
    [gateway(condition("Programmed", "False")), route(accepted)],
    unmet("gateways/edge", "Programmed"),
  ],
  [
    "no controller has taken a Gateway",
    [gateway(condition("Accepted", "Unknown"))],
    unmet("gateways/edge", "Accepted"),
  ],
  [
    "a listener lacks something",
    [gateway({ listeners: [accepted, condition("ResolvedRefs", "False")] })],
    unmet("gateways/edge", "ResolvedRefs"),
  ],
  ["a listener has no conflict", [gateway({ listeners: [condition("Conflicted", "False")] })]],
  [
    "one of two parents rejects a route",
    [gateway(), route(accepted, condition("Accepted", "False"))],
    unmet("httproutes/site", "Accepted"),
  ],
  [
    "a route's Gateway is missing",
    [route(condition("Accepted", "False"))],
    `NotFound gateways.${gatewayGroup}/edge does not exist`,
  ],
])("%s", ([, parts, ...roots]) => expect(rootsOf([definitions, app("web"), ...parts])).toEqual(roots));

test("the finding quotes the controller", () => {
  const status = condition("Programmed", "False", { reason: "AddressNotAssigned", message: "the pool is empty" });
  const { findings } = diagnose(inputOf([definitions, gateway(status)]), { type: "all" });
  expect(findings).toMatchObject([{ reason: "ConditionUnmet", detail: "the pool is empty" }]);
});
