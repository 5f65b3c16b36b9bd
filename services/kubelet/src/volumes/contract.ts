// The pod workers' interface to volumes. The implementation for simulated nodes does not touch the disk.
import type { Init } from "@keelson/base";
import type { Container, FileKeySelector, Pod } from "@keelson/api";
import type { NodeFeatures } from "@keelson/pods";
import type { criv1 } from "@keelson/wire/external";

/** The message of a `FailedMount` Event, in upstream's wording. With `isPending`, a mount is under way, and there is no Event. */
export type VolumeProblem = {
  readonly message: string;
  readonly isPending?: boolean;
  /** The Event has this reason in place of `FailedMount`. */
  readonly reason?: string;
};

export type ContainerMountsRequest = {
  readonly pod: Pod;
  readonly container: Container;
  /** Which run of the container this is. */
  readonly attempt: number;
  readonly variables: ReadonlyMap<string, string>;
  readonly podIps: readonly string[];
  /** References of the pulled images of `image` volumes, by `volumeImageName`. */
  readonly images?: ReadonlyMap<string, string>;
  readonly features?: NodeFeatures;
};

export type ContainerMounts =
  | {
      readonly ok: true;
      readonly mounts: readonly Init<criv1.Mount>[];
      readonly devices?: readonly Init<criv1.Device>[];
    }
  | { readonly ok: false; readonly message: string };

export interface PodVolumes {
  /** Sets up the pod's volumes. Idempotent: after a restart it reuses what exists. */
  prepare(pod: Pod): Promise<VolumeProblem | undefined>;
  /** What is to be mounted into a container that is about to start, after `prepare`. */
  mounts(request: ContainerMountsRequest): Promise<ContainerMounts>;
  /** The text of a file in a volume, after `prepare`; undefined if it is missing. Throws AppError if it is unusable. */
  envFile(pod: Pod, selector: FileKeySelector): Promise<string | undefined>;
  /** Returns whether a volume of the pod is on a file server, after `prepare`. Work on such a pod can take very long. */
  usesFileServer(uid: string): boolean;
  /** Creates the directory of a pod that has no worker. It stays for as long as `removeUnknown` is told that it is known. */
  makePodDirectory(uid: string): Promise<void>;
  /** Takes over a pod started by an earlier kubelet, and keeps its volumes up to date. */
  adopt(pod: Pod): void;
  /** The pod may have other labels, annotations or resources than before. */
  changed(pod: Pod): void;
  /** Removes a finished pod's volumes but keeps its termination messages. Throws AppError if they are busy. */
  retire(uid: string): Promise<void>;
  /** Removes everything of the pod from this node. Throws AppError if something is busy. */
  release(uid: string): Promise<void>;
  /** Removes the directories of pods for which `isKnown` is false. */
  removeUnknown(isKnown: (uid: string) => boolean): Promise<void>;
}
