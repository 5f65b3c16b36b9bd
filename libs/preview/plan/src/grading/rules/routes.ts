// Grades changes of Ingresses by the hosts and paths that they serve. The model checks their Services, ports and certificates.
import { childAt, jsonEqual, type JsonValue, type KubeObject, objectsAt, stringAt } from "@keelson/api";
import { listed } from "../../wording.ts";
import { assumptions } from "../assumptions.ts";
import type { Moment } from "../moment.ts";
import type { Context, Difference, Rule } from "../rule.ts";
import { readyEndpoints } from "./services.ts";

const kinds = ["Ingress"];

type Route = {
  readonly host: string;
  readonly path: string;
  readonly className: string;
  readonly backend: JsonValue | undefined;
};

function routesOf(ingress: KubeObject): readonly Route[] {
  const className = stringAt(ingress, "spec", "ingressClassName");
  const fallback = childAt(ingress, "spec", "defaultBackend");
  const routes = objectsAt(ingress, "spec", "rules").flatMap((rule) =>
    objectsAt(rule, "http", "paths").map((one) => ({
      host: stringAt(rule, "host"),
      path: stringAt(one, "path") || "/",
      className,
      backend: one["backend"],
    })),
  );
  return fallback === undefined ? routes : [...routes, { host: "", path: "/", className, backend: fallback }];
}

function allRoutes(moment: Moment): readonly Route[] {
  return moment.list("ingresses.networking.k8s.io").flatMap(routesOf);
}

function isWorking({ backend }: Route, namespace: string, moment: Moment): boolean {
  const name = stringAt(backend, "service", "name");
  const isAlias = stringAt(moment.get("services", namespace, name), "spec", "type") === "ExternalName";
  return name === "" || isAlias || readyEndpoints(moment, { namespace, name }).length > 0;
}

/** Returns the addresses that the Ingress served, and that no Ingress serves afterwards. */
function lostAddresses(ingress: KubeObject, { before, after }: Context): readonly string[] {
  const remaining = allRoutes(after);
  return routesOf(ingress)
    .filter((route) => isWorking(route, ingress.metadata.namespace ?? "", before))
    .filter(({ host, path }) => !remaining.some((one) => one.host === host && path.startsWith(one.path)))
    .map(({ host, path }) => `${host || "*"}${path}`);
}

/** A route for a host that is served already, or for every host, takes requests from another. */
function takesNoRequests(routes: readonly Route[], { before }: Context): boolean {
  const served = allRoutes(before);
  return routes.every(({ host }) =>
    host === "" || host.startsWith("*") ? served.length === 0 : !served.some((one) => one.host === host),
  );
}

function onlyAddsHosts({ before, after, from }: Difference<"field">, context: Context): boolean {
  const old = routesOf(before);
  const added = routesOf(after).filter((route) => !old.some((one) => jsonEqual(one, route)));
  return from === undefined && takesNoRequests(added, context);
}

/** An Ingress that names no class has the default one. */
function hasClass(moment: Moment, ingress: KubeObject): boolean {
  const name =
    stringAt(ingress, "spec", "ingressClassName") || ingress.metadata.annotations?.["kubernetes.io/ingress.class"];
  return moment
    .list("ingressclasses.networking.k8s.io")
    .some(({ metadata }) =>
      name ? metadata.name === name : metadata.annotations?.["ingressclass.kubernetes.io/is-default-class"] === "true",
    );
}

/** The rules about Ingresses. */
export const routeRules: readonly Rule[] = [
  {
    name: "route-created",
    grade: "harmless",
    assumption: assumptions.intendedExposure,
    type: "created",
    kinds,
    claim: ({ object }, context) => {
      // A controller puts a snippet into the configuration that all of its Ingresses share.
      const hasSnippet = Object.keys(object.metadata.annotations ?? {}).some((key) => key.includes("snippet"));
      return !hasSnippet && takesNoRequests(routesOf(object), context) && "is created for hosts of its own";
    },
  },
  {
    name: "route-may-take-requests",
    grade: "unknown",
    type: "created",
    kinds,
    claim: () => "is created, and may take or break the requests of another Ingress",
  },
  {
    name: "route-deleted",
    grade: "outage",
    type: "deleted",
    kinds,
    claim: ({ object }, context) =>
      lostAddresses(object, context).length > 0 && `no longer serves ${listed(lostAddresses(object, context))}`,
  },
  {
    name: "idle-route-deleted",
    grade: "harmless",
    assumption: assumptions.plainRoute,
    type: "deleted",
    kinds,
    claim: ({ ref, object }, { before }) =>
      !routesOf(object).some((one) => isWorking(one, ref.namespace, before)) && "is deleted, and served nothing",
  },
  {
    name: "host-removed",
    grade: "outage",
    type: "field",
    kinds,
    pattern: /^spec\.(?:rules|defaultBackend)\b/,
    claim: ({ before }, context) =>
      lostAddresses(before, context).length > 0 && `no longer serves ${listed(lostAddresses(before, context))}`,
  },
  {
    name: "class-without-controller",
    grade: "outage",
    type: "field",
    kinds,
    pattern: /^(?:spec\.ingressClassName|metadata\.annotations\.kubernetes\.io\/ingress\.class)$/,
    claim: (one, { before, after }) =>
      hasClass(before, one.before) &&
      !hasClass(after, one.after) &&
      "moves from an IngressClass that exists to one that does not",
  },
  {
    name: "host-added",
    grade: "harmless",
    assumption: assumptions.intendedExposure,
    type: "field",
    kinds,
    pattern: /^spec\.rules\[\]$/,
    claim: (one, context) =>
      onlyAddsHosts(one, context) && lostAddresses(one.before, context).length === 0 && "serves another host",
  },
];
