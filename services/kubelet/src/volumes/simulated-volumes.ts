// Volumes for simulated nodes. No files are written, but a pod still waits for a missing ConfigMap or Secret, as on a
// real node.
import type { Pod } from "@keelson/api";
import { AppError } from "@keelson/base";
import { mountProblem, usedVolumes, volumeFiles, volumeSetup, type Allocatable } from "@keelson/pods";
import type { PodVolumes, VolumeProblem } from "./contract.ts";
import { sourceObjects } from "./source-objects.ts";
import type { UsedObjects } from "./objects.ts";

export type SimulatedVolumesWorld = {
  readonly objects: UsedObjects;
  readonly allocatable: () => Allocatable;
  /** Called when whatever blocked a pod's volumes may be resolved. */
  readonly onUnblocked: (uid: string) => void;
};

export function createSimulatedVolumes(world: SimulatedVolumesWorld): PodVolumes {
  const waiting = new Set<string>();
  world.objects.onChange((uid) => waiting.has(uid) && world.onUnblocked(uid));
  const nothing = (): Promise<undefined> => Promise.resolve(undefined);
  return {
    prepare: async (pod) => {
      const problem = await firstProblem(world, pod);
      if (problem === undefined) waiting.delete(pod.metadata?.uid ?? "");
      else waiting.add(pod.metadata?.uid ?? "");
      return problem;
    },
    mounts: () => Promise.resolve({ ok: true, mounts: [] }),
    // No program has run that could have written the file.
    envFile: ({ spec }) => {
      const containers = [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])];
      const keys = containers.flatMap(({ env = [] }) =>
        env.flatMap(({ valueFrom }) => valueFrom?.fileKeyRef?.key ?? []),
      );
      return Promise.resolve(keys.map((key) => `${key}=''\n`).join(""));
    },
    usesFileServer: () => false,
    makePodDirectory: nothing,
    adopt: () => undefined,
    changed: () => undefined,
    retire: nothing,
    release: (uid) => {
      waiting.delete(uid);
      return nothing();
    },
    removeUnknown: nothing,
  };
}

async function firstProblem(
  { objects, allocatable }: SimulatedVolumesWorld,
  pod: Pod,
): Promise<VolumeProblem | undefined> {
  for (const volume of usedVolumes(pod)) {
    const setup = volumeSetup(pod, volume, allocatable());
    // Skip projected volumes: every pod has the service account's, and thousands of nodes would each watch its CA.
    if (setup.kind !== "own" || setup.files === undefined || volume.projected !== undefined) continue;
    try {
      const references = await sourceObjects(objects, pod, setup.files);
      const token = () => ({ token: "" });
      const made = volumeFiles({ pod, source: setup.files, references, token, allocatable: allocatable() });
      if (!made.ok) return mountProblem(volume.name, made.message);
    } catch (error) {
      if (error instanceof AppError) return mountProblem(volume.name, error.message);
      throw error;
    }
  }
  return undefined;
}
