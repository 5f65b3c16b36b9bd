// Names that only Keelson's own packages share. No release promises them.
export { etcdApi } from "./gen/etcd-descriptors.ts";
export { ExternalJWTSigner } from "./gen/v1.ts";
export { type FileDescriptor, storeFileDescriptors } from "./gen/file-descriptors.ts";
export * as reflectionpb from "./gen/grpc-reflection-v1.ts";
