// What gRPC server reflection serves. A separate entry, so that only the store loads it.
export { etcdApi } from "./gen/etcd-descriptors.ts";
export { type FileDescriptor, storeFileDescriptors } from "./gen/file-descriptors.ts";
export * as reflectionpb from "./gen/grpc-reflection-v1.ts";
