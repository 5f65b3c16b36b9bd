// The protocols between the kubelet and its plug-ins. A separate entry, so that no other process loads them.
export * as csi from "./gen/csi-v1.ts";
export * as deviceplugin from "./gen/v1beta1.ts";
export * as dra from "./gen/k8s-io-kubelet-pkg-apis-dra-v1.ts";
export * as pluginregistration from "./gen/pluginregistration.ts";
export * as podresources from "./gen/v1.ts";
export * as podsapi from "./gen/v1alpha1.ts";
export { ExternalJWTSigner } from "./gen/v1.ts";
