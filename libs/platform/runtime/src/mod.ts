// The names of Keelson's first release. Nothing here uses them: programs written against `@keelson/runtime` do.
export { parseDuration } from "@keelson/base";
export * from "@keelson/control";
export * from "@keelson/feeds";
export * from "@keelson/process";
export * from "@keelson/process/yaml";
export * from "@keelson/relay";
export * from "@keelson/replication";
export * from "@keelson/service-store/member";
