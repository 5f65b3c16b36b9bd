// Describes Services, EndpointSlices, Ingresses and NetworkPolicies.
import { fieldAt, isJsonObject, type JsonObject, type JsonValue, listAt, objectAt, textAt } from "@keelson/api";
import { type Cell, type Describer, type Detail, facts, link, selectorText, table, textOf } from "./detail.ts";

export const service: Describer = {
  covers: ["spec.ports", "spec.selector", "spec.clusterIP"],
  related: ({ name }) => ({
    resource: "endpointslices.discovery.k8s.io",
    query: { labelSelector: `kubernetes.io/service-name=${name}` },
  }),
  describe: ({ object, related }) => {
    const portFields = ["name", "port", "protocol", "targetPort", "nodePort"];
    const ports = listAt(object, "spec", "ports").map((port) => portFields.map((field) => textAt(port, field)));
    const endpoints = endpointsOf(related ?? []);
    const hasNone =
      related !== undefined && endpoints.length === 0 && textAt(object, "spec", "type") !== "ExternalName";
    const selector = selectorText({ matchLabels: objectAt(object, "spec", "selector") });
    return [
      ...table("Ports", ["Name", "Port", "Protocol", "Target port", "Node port"], ports),
      ...endpoints,
      ...facts("Backends", [
        ["Selector", selector],
        ["Endpoints", hasNone ? "None" : ""],
      ]),
    ];
  },
};

export const endpointSlice: Describer = { covers: ["endpoints"], describe: ({ object }) => endpointsOf([object]) };

function endpointsOf(slices: readonly JsonObject[]): readonly Detail[] {
  const rows = slices.flatMap((slice) =>
    listAt(slice, "endpoints").map((endpoint) => {
      const pod = textAt(endpoint, "targetRef", "kind") === "Pod" ? objectAt(endpoint, "targetRef") : {};
      return [
        textOf(fieldAt(endpoint, "addresses")),
        textOf(listAt(slice, "ports").map((port) => textAt(port, "port"))),
        fieldAt(endpoint, "conditions", "ready") === false ? "No" : "Yes",
        link("pods", textAt(pod, "namespace"), textAt(pod, "name")),
        link("nodes", "", textAt(endpoint, "nodeName")),
      ];
    }),
  );
  return table("Endpoints", ["Address", "Ports", "Ready", "Pod", "Node"], rows);
}

export const ingress: Describer = {
  covers: ["spec.rules", "spec.defaultBackend", "spec.tls"],
  describe: ({ object, namespace }) => {
    const backendCells = (backend: JsonValue | undefined): readonly Cell[] => [
      link("services", namespace, textAt(backend, "service", "name")) || textOf(fieldAt(backend, "resource")),
      textAt(backend, "service", "port", "name") || textAt(backend, "service", "port", "number"),
    ];
    const rules = listAt(object, "spec", "rules").flatMap((rule) =>
      listAt(rule, "http", "paths").map((path) => [
        textAt(rule, "host") || "*",
        textAt(path, "path"),
        textAt(path, "pathType"),
        ...backendCells(fieldAt(path, "backend")),
      ]),
    );
    const fallback = fieldAt(object, "spec", "defaultBackend");
    const fallbacks = fallback === undefined ? [] : [["(default)", "", "", ...backendCells(fallback)]];
    const tls = listAt(object, "spec", "tls").map((one) => [
      textOf(fieldAt(one, "hosts")),
      link("secrets", namespace, textAt(one, "secretName")),
    ]);
    return [
      ...table("Rules", ["Host", "Path", "Match", "Backend", "Port"], [...rules, ...fallbacks]),
      ...table("TLS", ["Hosts", "Secret"], tls),
    ];
  },
};

export const networkPolicy: Describer = {
  covers: ["spec"],
  describe: ({ object }) => {
    const directions = [
      ["Ingress", "ingress", "from"],
      ["Egress", "egress", "to"],
    ] as const;
    const rows = directions.flatMap(([type, field, peersField]) => {
      if (!listAt(object, "spec", "policyTypes").includes(type)) return [[type, "Not restricted by this policy", ""]];
      const rules = listAt(object, "spec", field).map((rule) => [
        type,
        listAt(rule, peersField).map(peerText).join("\n") || "Anywhere",
        listAt(rule, "ports").map(portText).join(", ") || "All",
      ]);
      return rules.length === 0 ? [[type, "Nothing", ""]] : rules;
    });
    const pods = selectorText(objectAt(object, "spec", "podSelector")) || "All in this namespace";
    return [
      ...table("Allowed traffic", ["Direction", "Peers", "Ports"], rows),
      ...facts("Applies to", [["Pods", pods]]),
    ];
  },
};

function peerText(peer: JsonValue): string {
  const except = textOf(fieldAt(peer, "ipBlock", "except"));
  if (fieldAt(peer, "ipBlock") !== undefined)
    return `${textAt(peer, "ipBlock", "cidr")}${except && ` except ${except}`}`;
  const selected = (noun: string, selector: JsonObject): string => {
    const text = selectorText(selector);
    return text === "" ? `all ${noun}` : `${noun} with ${text}`;
  };
  const namespaces = fieldAt(peer, "namespaceSelector");
  const where = isJsonObject(namespaces) ? selected("namespaces", namespaces) : "this namespace";
  return `${selected("pods", objectAt(peer, "podSelector"))} in ${where}`;
}

function portText(port: JsonValue): string {
  const range = [textAt(port, "port") || "all", textAt(port, "endPort")].filter(Boolean).join("-");
  return `${range}/${textAt(port, "protocol")}`;
}
