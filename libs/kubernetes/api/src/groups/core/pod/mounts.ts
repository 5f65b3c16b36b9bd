// Validation of a container's volume mounts and block devices.
import type { Container, Volume, VolumeMount } from "../../../gen/core-v1.ts";
import { backstepProblems, descendingPathProblems } from "../../../validation/paths.ts";
import type { Problems } from "../../../validation/problems.ts";

type Volumes = ReadonlyMap<string, Volume>;

export function validateMounts(container: Container, volumes: Volumes, problems: Problems): void {
  if (container.volumeMounts === undefined) return;
  const devices = new Map(container.volumeDevices?.map(({ name, devicePath }) => [name, devicePath]));
  const devicePaths = new Set(devices.values());
  const paths = new Set<string>();
  problems.each(container.volumeMounts, (mount, at) => {
    const { mountPath, name, subPath, subPathExpr } = mount;
    at.at("name").requiredText(name);
    if (!volumes.has(name)) at.at("name").notFound(name);
    at.at("mountPath").requiredText(mountPath);
    if (paths.has(mountPath)) at.at("mountPath").invalid(mountPath, "must be unique");
    paths.add(mountPath);
    if (devices.has(name)) at.at("name").invalid(name, "must not already exist in volumeDevices");
    if (devicePaths.has(mountPath))
      at.at("mountPath").invalid(mountPath, "must not already exist as a path in volumeDevices");
    if (subPath !== undefined && subPathExpr !== undefined)
      at.at("subPathExpr").invalid(subPathExpr, "subPathExpr and subPath are mutually exclusive");
    // Upstream reports the rest without the index of the mount.
    problems.at("subPath").optionalText(subPath, descendingPathProblems);
    problems.at("subPathExpr").optionalText(subPathExpr, descendingPathProblems);
    validatePropagation(mount, container, problems.at("mountPropagation"));
    validateRecursiveReadOnly(mount, problems.at("recursiveReadOnly"));
  });
}

function validatePropagation({ mountPropagation }: VolumeMount, { securityContext }: Container, at: Problems): void {
  at.optionalOneOf(mountPropagation, ["Bidirectional", "HostToContainer", "None"]);
  if (mountPropagation === "Bidirectional" && securityContext?.privileged !== true)
    at.forbidden("Bidirectional mount propagation is available only to privileged containers");
}

function validateRecursiveReadOnly(mount: VolumeMount, at: Problems): void {
  const { mountPropagation = "None", readOnly, recursiveReadOnly: mode } = mount;
  at.optionalOneOf(mode, ["Disabled", "Enabled", "IfPossible"]);
  if (mode !== "Enabled" && mode !== "IfPossible") return;
  if (readOnly !== true) at.forbidden("may only be specified when readOnly is true");
  if (mountPropagation !== "None") at.forbidden("may only be specified when mountPropagation is None or not specified");
}

export function validateDevices(container: Container, volumes: Volumes, problems: Problems): void {
  if (container.volumeDevices === undefined) return;
  const mounts = new Map(container.volumeMounts?.map(({ name, mountPath }) => [name, mountPath]));
  const mountPaths = new Set(mounts.values());
  const [names, paths] = [new Set<string>(), new Set<string>()];
  problems.each(container.volumeDevices, ({ devicePath: path, name }, deviceAt) => {
    const at = { name: deviceAt.at("name"), path: deviceAt.at("devicePath") };
    const volume = volumes.get(name);
    at.name.requiredText(name);
    if (name !== "" && names.has(name)) at.name.invalid(name, "must be unique");
    names.add(name);
    if (volume === undefined) at.name.notFound(name);
    else if (volume.persistentVolumeClaim === undefined && volume.ephemeral === undefined)
      at.name.invalid(name, "can only use volume source type of PersistentVolumeClaim or Ephemeral for block mode");
    at.path.requiredText(path);
    if (backstepProblems(path).length > 0) at.path.invalid(path, "can not contain backsteps ('..')");
    else if (paths.has(path)) at.path.invalid(path, "must be unique");
    paths.add(path);
    if (mounts.has(name)) at.name.invalid(name, "must not already exist in volumeMounts");
    if (mountPaths.has(path)) at.path.invalid(path, "must not already exist as a path in volumeMounts");
  });
}
