// The public API of the ingress controller.
export type { IngressConfig } from "./config.ts";
export { ingressHelp, parseIngressConfig } from "./config.ts";
export type { IngressService, IngressWorld } from "./service.ts";
export { createIngressService } from "./service.ts";
