// API operations on networking kinds.
import { supportsOperations } from "../framework/api-operations.ts";
import type { Tests } from "../framework/suite.ts";

const networking = "apis/networking.k8s.io/v1";

export const tests: Tests = {
  "EndpointSlice should support creating EndpointSlice API operations": supportsOperations({
    at: "apis/discovery.k8s.io/v1",
    resource: "endpointslices",
    object: { addressType: "IPv4", endpoints: [{ addresses: ["10.0.0.1"] }], ports: [{ name: "http", port: 80 }] },
  }),
  "Ingress API should support creating Ingress API operations": supportsOperations({
    at: networking,
    resource: "ingresses",
    // In the default class, the cluster's ingress controller would replace the status before it is read back.
    object: {
      spec: { ingressClassName: "unserved", defaultBackend: { service: { name: "web", port: { number: 80 } } } },
    },
    status: { loadBalancer: { ingress: [{ ip: "169.1.1.1" }] } },
  }),
  "IngressClass API should support creating IngressClass API operations": supportsOperations({
    at: networking,
    resource: "ingressclasses",
    isNamespaced: false,
    object: { spec: { controller: "example.com/controller" } },
  }),
};
