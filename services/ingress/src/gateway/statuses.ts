// The statuses of GatewayClasses, Gateways and routes. Conditions of other types and parents of other controllers stay.
import { jsonEqual } from "@keelson/api";
import { conditionMessageLengthMax, routeParentsMax } from "../limits.ts";
import {
  type Condition,
  controllerName,
  type Gateway,
  type GatewayAddress,
  type GatewayClass,
  type GatewayClassStatus,
  gatewayGroup,
  type GatewayStatus,
  type ParentStatus,
  type Problem,
  type Route,
} from "./api.ts";
import { problemOfClass, problemOfListener } from "./listeners.ts";
import { type GatewayModel, type ListenerModel, portsOf, type RouteModel } from "./model.ts";
import { type Rule, unresolvedOf } from "./rules.ts";

/** By the names of the conformance suite, which runs the tests of these features. Sorted, as the API asks. */
const supportedFeatures = [
  "GRPCRoute",
  "GRPCRouteNamedRouteRule",
  "Gateway",
  "GatewayAddressEmpty",
  "GatewayHTTPListenerIsolation",
  "GatewayHTTPSListenerDetectMisdirectedRequests",
  "GatewayInfrastructurePropagation",
  "GatewayPort8080",
  "HTTPRoute",
  "HTTPRoute303RedirectStatusCode",
  "HTTPRoute307RedirectStatusCode",
  "HTTPRoute308RedirectStatusCode",
  "HTTPRouteBackendProtocolH2C",
  "HTTPRouteBackendProtocolWebSocket",
  "HTTPRouteBackendRequestHeaderModification",
  "HTTPRouteBackendTimeout",
  "HTTPRouteCORS",
  "HTTPRouteDestinationPortMatching",
  "HTTPRouteHostRewrite",
  "HTTPRouteMethodMatching",
  "HTTPRouteNamedRouteRule",
  "HTTPRouteParentRefPort",
  "HTTPRoutePathRedirect",
  "HTTPRoutePathRewrite",
  "HTTPRoutePortRedirect",
  "HTTPRouteQueryParamMatching",
  "HTTPRouteRequestTimeout",
  "HTTPRouteResponseHeaderModification",
  "HTTPRouteSchemeRedirect",
  "ReferenceGrant",
].map((name) => ({ name }));

/** How far a Gateway is reachable. */
export type Exposure = { readonly addresses: readonly GatewayAddress[]; readonly problem: Problem | undefined };

type Stamp = { readonly generation: number | undefined; readonly now: string };

export function classStatus(gatewayClass: GatewayClass, now: string): GatewayClassStatus {
  const { metadata, status } = gatewayClass;
  const accepted = condition("Accepted", problemOfClass(gatewayClass));
  return {
    conditions: merge(status?.conditions, [accepted], { generation: metadata.generation, now }),
    supportedFeatures,
  };
}

/** `status`: the Gateway's present one. */
export function gatewayStatus(
  model: GatewayModel,
  exposure: Exposure,
  at: { status: Gateway["status"]; now: string },
): GatewayStatus {
  const stamp = { generation: model.gateway.metadata.generation, now: at.now };
  const invalid = model.listeners.filter((listener) => problemOfListener(listener) !== undefined);
  const message = `invalid listeners: ${invalid.map(({ spec }) => spec.name).join(", ")}`;
  const notValid = invalid.length === 0 ? undefined : { reason: "ListenersNotValid", message };
  const accepted: Condition = {
    ...condition("Accepted", model.rejected ?? notValid),
    status: portsOf(model).length > 0 ? "True" : "False",
  };
  const broken = model.rejected ?? (invalid.length === model.listeners.length ? notValid : undefined);
  const programmed = condition("Programmed", broken ? { ...broken, reason: "Invalid" } : exposure.problem);
  return {
    addresses: exposure.addresses,
    conditions: merge(at.status?.conditions, [accepted, programmed], stamp),
    listeners: model.listeners.map((listener) => ({
      name: listener.spec.name,
      supportedKinds: listener.kinds.map((kind) => ({ group: gatewayGroup, kind })),
      attachedRoutes: [...listener.attachments.values()].filter(({ rules }) => !isUnusable(rules)).length,
      conditions: merge(
        at.status?.listeners?.find(({ name }) => name === listener.spec.name)?.conditions,
        listenerConditions(listener, model.rejected, exposure),
        stamp,
      ),
    })),
  };
}

function listenerConditions(
  listener: ListenerModel,
  ofGateway: Problem | undefined,
  exposure: Exposure,
): readonly Condition[] {
  const invalid = problemOfListener(listener) ?? ofGateway;
  const pending = exposure.problem && { ...exposure.problem, reason: "Pending" };
  const { conflict } = listener;
  return [
    condition("Accepted", listener.rejected),
    { type: "Conflicted", status: conflict ? "True" : "False", reason: "NoConflicts", message: "", ...conflict },
    condition("ResolvedRefs", listener.unresolved),
    condition("Programmed", invalid ? { ...invalid, reason: "Invalid" } : pending),
  ];
}

/** `model` is undefined for a route that names none of this controller's Gateways. */
export function routeParents(
  { metadata, status }: Route,
  model: RouteModel | undefined,
  now: string,
): readonly ParentStatus[] {
  const present = status?.parents ?? [];
  const isOurs = (parent: ParentStatus): boolean => parent.controllerName === controllerName;
  const ours = (model?.parents ?? []).map(({ ref, rejected }) => {
    const previous = present.find((parent) => isOurs(parent) && jsonEqual(parent.parentRef, ref))?.conditions;
    const wanted = routeConditions(model?.rules ?? [], rejected);
    const kept = previous?.filter(
      (one) => one.type !== "PartiallyInvalid" || wanted.some(({ type }) => type === one.type),
    );
    return {
      parentRef: ref,
      controllerName,
      conditions: merge(kept, wanted, { generation: metadata.generation, now }),
    };
  });
  // Entries keep their places. Two controllers that each put their own last would rewrite the list for ever.
  const inPlace = present.flatMap((parent) => {
    const at = ours.findIndex(({ parentRef }) => jsonEqual(parentRef, parent.parentRef));
    return isOurs(parent) ? ours.splice(at, at < 0 ? 0 : 1) : parent;
  });
  return [...inPlace, ...ours].slice(0, routeParentsMax);
}

function routeConditions(rules: readonly Rule[], rejected: Problem | undefined): readonly Condition[] {
  const problems = [...new Set(rules.flatMap((rule) => rule.problems))].join("; ");
  const unsupported = { reason: "UnsupportedValue", message: problems };
  const accepted = condition("Accepted", rejected ?? (isUnusable(rules) ? unsupported : undefined));
  const conditions = [accepted, condition("ResolvedRefs", unresolvedOf(rules))];
  if (problems === "" || accepted.status === "False") return conditions;
  // The API prescribes the first words of this message.
  return [
    ...conditions,
    { ...unsupported, type: "PartiallyInvalid", status: "True", message: `Dropped Rule ${problems}` },
  ];
}

function isUnusable(rules: readonly Rule[]): boolean {
  return rules.length > 0 && rules.every(({ problems }) => problems.length > 0);
}

function condition(type: string, problem: Problem | undefined): Condition {
  return problem === undefined
    ? { type, status: "True", reason: type, message: "" }
    : { type, status: "False", ...problem };
}

function merge(
  present: readonly Condition[] = [],
  wanted: readonly Condition[],
  { generation, now }: Stamp,
): readonly Condition[] {
  const stamped = wanted.map((one) => ({
    ...one,
    message: one.message.slice(0, conditionMessageLengthMax),
    ...(generation === undefined ? {} : { observedGeneration: generation }),
    lastTransitionTime:
      present.find(({ type, status }) => type === one.type && status === one.status)?.lastTransitionTime ?? now,
  }));
  return [
    ...present.map((one) => stamped.find(({ type }) => type === one.type) ?? one),
    ...stamped.filter((one) => present.every(({ type }) => type !== one.type)),
  ];
}
