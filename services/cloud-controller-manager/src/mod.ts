// The cloud controller manager, and the interface that its providers implement.
export { type CloudControllerManagerConfig, parseCloudControllerManagerConfig } from "./config.ts";
export type { CloudProvider, Instance, LoadBalancer, LoadBalancers, Route, Routes } from "./provider.ts";
export { createCloudControllerManagerService } from "./service.ts";
