// The protocols of external programs: container runtimes, KMS, token signers and the kubelet's plug-ins. A separate entry, so
// that only their callers load protobufjs.
export * as criv1 from "./gen/runtime-v1.ts";
export * as kmsv2 from "./gen/v2.ts";
export * as csi from "./gen/csi-v1.ts";
export * as deviceplugin from "./gen/v1beta1.ts";
export * as dra from "./gen/k8s-io-kubelet-pkg-apis-dra-v1.ts";
export * as pluginregistration from "./gen/pluginregistration.ts";
export * as podresources from "./gen/v1.ts";
export * as podsapi from "./gen/v1alpha1.ts";
export { ExternalJWTSigner } from "./gen/v1.ts";
export { ProtoDefinitions } from "./proto-definitions.ts";
