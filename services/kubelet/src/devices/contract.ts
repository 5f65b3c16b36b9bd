// The pod workers' interface to device plug-ins.
import type { Container, Pod } from "@keelson/api";
import type { deviceplugin } from "@keelson/wire/external";

/** A resource that a plug-in provides. Only healthy devices are allocatable. */
export type DeviceCount = { readonly total: number; readonly healthy: number };

export interface PodDevices {
  /** What a container that is about to start needs for its devices. It keeps them when it restarts. Throws AppError. */
  prepare(pod: Pod, container: Container): Promise<readonly deviceplugin.ContainerAllocateResponse[]>;
  /** By resource name. */
  counts(): Promise<ReadonlyMap<string, DeviceCount>>;
}

export const noDevices: PodDevices = {
  prepare: () => Promise.resolve([]),
  counts: () => Promise.resolve(new Map()),
};
