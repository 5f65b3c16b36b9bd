// Tests which containers are annotated as running to completion, and how their image is named.
import type { Container, Pod } from "@keelson/api";
import { criv1 } from "@keelson/wire/external";
import { expect, test } from "vitest";
import { runsToEndAnnotation } from "./names.ts";
import { containerConfig } from "./runtime-config.ts";

const step: Container = { name: "step", image: "i" };
const sidecar: Container = { name: "sidecar", image: "i", restartPolicy: "Always" };
const main: Container = { name: "main", image: "i" };
const of = (kind: string): Pod => ({
  metadata: { name: "p", ownerReferences: [{ apiVersion: "v1", kind, name: "o", uid: "O" }] },
  spec: { initContainers: [step, sidecar], containers: [main] },
});

test.each([
  ["an init container", of("ReplicaSet"), step, "true"],
  ["a sidecar", of("ReplicaSet"), sidecar, undefined],
  ["a server", of("ReplicaSet"), main, undefined],
  ["the container of a Job", of("Job"), main, "true"],
  ["the sidecar of a Job", of("Job"), sidecar, undefined],
])("%s", (_what, pod, container, expected) => {
  const input = { attempt: 0, imageRef: "i", variables: new Map<string, string>(), mounts: [], memoryCapacityBytes: 1 };
  const { annotations } = criv1.ContainerConfig.decode(
    criv1.ContainerConfig.encode(containerConfig({ ...input, pod, container })),
  );
  expect(annotations[runsToEndAnnotation]).toBe(expected);
});

test.each([`sha256:${"ab".repeat(32)}`, "ab".repeat(32)])("a container is created from the image ID %s", (imageRef) => {
  const input = { attempt: 0, imageRef, variables: new Map<string, string>(), mounts: [], memoryCapacityBytes: 1 };
  const { image } = containerConfig({ ...input, pod: of("Job"), container: main });
  expect(image).toMatchObject({ image: imageRef, userSpecifiedImage: "i" });
});

test.each([
  [false, undefined, criv1.ProfileType.Unconfined],
  [true, undefined, criv1.ProfileType.RuntimeDefault],
  [true, { type: "Unconfined" }, criv1.ProfileType.Unconfined],
])("with seccompDefault %s and the profile %j", (hasSeccompDefault, seccompProfile, expected) => {
  const input = { attempt: 0, imageRef: "i", variables: new Map<string, string>(), mounts: [], memoryCapacityBytes: 1 };
  const container = { ...main, securityContext: { seccompProfile } };
  const config = containerConfig({ ...input, pod: of("Job"), container, hasSeccompDefault });
  const { linux } = criv1.ContainerConfig.decode(criv1.ContainerConfig.encode(config));
  expect(linux?.securityContext?.seccomp?.profileType).toBe(expected);
});
