// An Ingress, a Gateway or a route needs its Services with their ports, its certificates, and a controller that serves
// it.
import { numberAt, objectsAt, textAt } from "@keelson/api";
import { displayName, type Found, type ObjectRef } from "../cluster/object-ref.ts";
import { type Backend, backendsOfRoute, supportsOfRoute } from "../cluster/routes.ts";
import { type Context, ifMissing, type Problem, problemsAt, type Rule } from "../rule.ts";
import { statementOf } from "../status/statement.ts";
import { troubleOf } from "./conditions.ts";
import { makerProblems } from "./related.ts";
import { portOf, portsText, serviceFaults } from "./service.ts";
import { backendProblems } from "./traffic.ts";
import { warningProblems } from "./warnings.ts";

/** The problems of an Ingress, a Gateway or a route. */
export const routeProblems: Rule = (context, route) => {
  const { ref, object } = route;
  const broken = backendsOfRoute(route).flatMap((backend) => backendFaults(context, ref, backend));
  const hasAddress = objectsAt(object, "status", "loadBalancer", "ingress").length > 0;
  // A controller can serve a class that has no object, and then shows that with an address.
  const supports = supportsOfRoute(route).filter((one) => !(hasAddress && one.ref.resource === "ingressclasses"));
  const lacking = supports.flatMap(({ ref: needed, path }) => [
    ...ifMissing(context, needed, { field: { ref, path, value: needed.name }, causes: makerProblems(context, needed) }),
    ...(needed.resource === "secrets" ? [] : problemsAt(context, needed)),
  ]);
  const problems = [
    ...stuck(ref, { part: "", summary: "has a backend that does not work", causes: broken }),
    ...stuck(ref, { part: "support", summary: "lacks its class, its Gateway or a certificate", causes: lacking }),
  ];
  return problems.length > 0 ? problems : refusalProblems(context, route);
};

/** The problem of a route whose backends are ready, and whose own calls fail. */
export const routeTrafficProblems: Rule = (context, route) => {
  const services = backendsOfRoute(route).flatMap(({ service }) => context.cluster.get(service) ?? []);
  const causes = [...new Set(services)].flatMap((service) => backendProblems(context, service));
  return stuck(route.ref, { part: "", summary: "has a backend that does not work", causes });
};

function stuck(
  ref: ObjectRef,
  parts: { part: string; summary: string; causes: readonly Problem[] },
): readonly Problem[] {
  return parts.causes.length === 0 ? [] : [{ ref, reason: "DependencyStuck", severity: "failing", ...parts }];
}

function backendFaults(context: Context, ref: ObjectRef, { service: serviceRef, port }: Backend): readonly Problem[] {
  const service = context.cluster.get(serviceRef)?.object;
  const own = service && port !== undefined ? portOf(service, port) : undefined;
  const isExternal = textAt(service, "spec", "type") === "ExternalName";
  if (service === undefined || port === undefined || own !== undefined || isExternal)
    return serviceFaults(context, serviceRef, numberAt(own, "port"));
  const summary = `sends to the port ${port}, but ${displayName(serviceRef)} has the port ${portsText(service)}`;
  const field = { ref, path: "spec.rules", value: `${serviceRef.name}:${port}` };
  return [{ ref, reason: "AddressMismatch", part: serviceRef.name, summary, field }];
}

/** What its controller says about the object, in its status or in Events. */
function refusalProblems(context: Context, route: Found): readonly Problem[] {
  const trouble = troubleOf(route.object);
  if (trouble !== undefined) return [{ ref: route.ref, reason: "ConditionUnmet", ...trouble }];
  const isServed =
    objectsAt(route.object, "status", "loadBalancer", "ingress").length > 0 || statementOf(route.object) !== undefined;
  return isServed ? [] : warningProblems(context, route);
}
