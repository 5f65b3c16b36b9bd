// What an Ingress or a route of the Gateway API leads to.
import { fieldAt, listAt, numberAt, objectsAt, textAt } from "@keelson/api";
import { builtinRef, type Found, isResource, type ObjectRef } from "./object-ref.ts";

/** The group of the Gateway API. */
export const gatewayGroup = "gateway.networking.k8s.io";

/** The resources that send traffic to Services. */
export const routeResources: readonly string[] = [
  "ingresses.networking.k8s.io",
  ...["httproutes", "grpcroutes", "tlsroutes", "tcproutes", "udproutes"].map((one) => `${one}.${gatewayGroup}`),
];

/** A Service behind a route, with the number or name of its port. */
export type Backend = { readonly service: ObjectRef; readonly port: string | number | undefined };

/** The Services to which an Ingress or a route sends traffic. */
export function backendsOfRoute({ ref, object }: Found): readonly Backend[] {
  const rules = listAt(object, "spec", "rules");
  if (!isResource(ref, "ingresses.networking.k8s.io"))
    return rules
      .flatMap((rule) => objectsAt(rule, "backendRefs"))
      .filter((one) => textAt(one, "group") === "" && ["", "Service"].includes(textAt(one, "kind")))
      .filter((one) => numberAt(one, "weight") !== 0)
      .map((one) => ({
        service: builtinRef("services", textAt(one, "namespace") || ref.namespace, textAt(one, "name")),
        port: numberAt(one, "port"),
      }));
  const paths = rules.flatMap((rule) => listAt(rule, "http", "paths"));
  return [fieldAt(object, "spec", "defaultBackend"), ...paths.map((path) => fieldAt(path, "backend"))]
    .map((backend) => ({
      service: builtinRef("services", ref.namespace, textAt(backend, "service", "name")),
      port: numberAt(backend, "service", "port", "number") ?? (textAt(backend, "service", "port", "name") || undefined),
    }))
    // With this port name, a controller takes the action from an annotation, and the Service is only a label for it.
    .filter(({ service, port }) => service.name !== "" && port !== "use-annotation");
}

/** The other objects that an Ingress, a route or a Gateway names: its class, its Gateways and its TLS Secrets. */
export function supportsOfRoute({ ref, object }: Found): readonly { readonly ref: ObjectRef; readonly path: string }[] {
  const named = (resource: string, path: string, name: string, namespace = "") => ({
    ref: builtinRef(resource, namespace || ref.namespace, name),
    path,
  });
  const gatewayClass = { group: gatewayGroup, resource: "gatewayclasses", namespace: "" };
  return [
    named("ingressclasses.networking.k8s.io", "spec.ingressClassName", textAt(object, "spec", "ingressClassName")),
    { ref: { ...gatewayClass, name: textAt(object, "spec", "gatewayClassName") }, path: "spec.gatewayClassName" },
    ...objectsAt(object, "spec", "tls").map((one) => named("secrets", "spec.tls", textAt(one, "secretName"))),
    ...objectsAt(object, "spec", "listeners")
      .flatMap((listener) => objectsAt(listener, "tls", "certificateRefs"))
      .filter((one) => ["", "Secret"].includes(textAt(one, "kind")))
      .map((one) => named("secrets", "spec.listeners", textAt(one, "name"), textAt(one, "namespace"))),
    ...objectsAt(object, "spec", "parentRefs")
      .filter((one) => ["", "Gateway"].includes(textAt(one, "kind")))
      .map((one) =>
        named(`gateways.${gatewayGroup}`, "spec.parentRefs", textAt(one, "name"), textAt(one, "namespace")),
      ),
  ].filter((one) => one.ref.name !== "");
}
