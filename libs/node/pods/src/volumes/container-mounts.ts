// Resolves each of a container's `volumeMounts` to a mount plan.
import type { Container, Pod, VolumeMount } from "@keelson/api";
import { cleanPath } from "./layout.ts";

export type Propagation = "private" | "host-to-container" | "bidirectional";

export type MountPlan = {
  readonly volume: string;
  /** Index in `volumeMounts`. */
  readonly index: number;
  readonly containerPath: string;
  /** Inside the volume; empty: all of it. */
  readonly subPath: string;
  readonly readOnly: boolean;
  /** Whether submounts are read-only too. */
  readonly recursive: boolean;
  readonly propagation: Propagation;
};

export type MountPlans =
  | { readonly ok: true; readonly mounts: readonly MountPlan[] }
  | { readonly ok: false; readonly message: string };

export type MountInput = {
  readonly pod: Pod;
  readonly container: Container;
  /** The container's environment, for `subPathExpr`. */
  readonly variables: ReadonlyMap<string, string>;
  /** Whether the runtime supports recursive read-only mounts. */
  readonly recursiveReadOnly: boolean;
};

export function containerMounts(input: MountInput): MountPlans {
  const { container, pod } = input;
  const mounts: MountPlan[] = [];
  for (const [index, mount] of (container.volumeMounts ?? []).entries()) {
    const volume = pod.spec?.volumes?.find(({ name }) => name === mount.name);
    if (volume === undefined)
      return { ok: false, message: `cannot find volume "${mount.name}" to mount into container "${container.name}"` };
    const subPath = subPathOf(mount, input.variables);
    if (typeof subPath !== "string") return { ok: false, message: subPath.problem };
    const recursive = recursiveReadOnly(mount, input.recursiveReadOnly);
    if (typeof recursive === "string")
      return { ok: false, message: `failed to resolve recursive read-only mode: ${recursive}` };
    const { configMap, secret, downwardAPI, projected, image, persistentVolumeClaim, csi, nfs } = volume;
    // Volumes that the kubelet writes are read-only, since an update would overwrite a container's changes.
    const isManaged = [configMap, secret, downwardAPI, projected, image].some((source) => source !== undefined);
    mounts.push({
      volume: mount.name,
      index,
      containerPath: mount.mountPath.startsWith("/") ? mount.mountPath : `/${mount.mountPath}`,
      subPath,
      readOnly: mount.readOnly === true || isManaged || (persistentVolumeClaim ?? csi ?? nfs)?.readOnly === true,
      recursive,
      propagation: propagations[mount.mountPropagation ?? "None"] ?? "private",
    });
  }
  return { ok: true, mounts };
}

const propagations: Readonly<Record<string, Propagation>> = {
  None: "private",
  HostToContainer: "host-to-container",
  Bidirectional: "bidirectional",
};

type Problem = { readonly problem: string };

function subPathOf(
  { subPath = "", subPathExpr = "" }: VolumeMount,
  variables: ReadonlyMap<string, string>,
): string | Problem {
  const missing: string[] = [];
  const path =
    subPathExpr === ""
      ? subPath
      : subPathExpr.replace(/\$\$|\$\(([^)]*)\)/g, (match, name: string | undefined) => {
          if (match === "$$") return "$";
          const value = variables.get(name ?? "");
          if ((value ?? "") === "") missing.push(name ?? "");
          return value ?? match;
        });
  if (missing.length > 0) return { problem: `missing value for ${[...new Set(missing)].toSorted().join(", ")}` };
  if (path.startsWith("/")) return { problem: `error SubPath \`${path}\` must not be an absolute path` };
  if (path.split("/").includes(".."))
    return { problem: `unable to provision SubPath \`${path}\`: must not contain '..'` };
  return cleanPath(path);
}

/** Whether the mount is recursively read-only, or an error. */
function recursiveReadOnly(
  { recursiveReadOnly: wish = "Disabled", ...mount }: VolumeMount,
  supported: boolean,
): boolean | string {
  if (wish === "Disabled") return false;
  if (mount.readOnly !== true)
    return `volume "${mount.name}" requested recursive read-only mode, but it is not read-only`;
  if (mount.mountPropagation !== undefined && mount.mountPropagation !== "None")
    return `volume "${mount.name}" requested recursive read-only mode, but it is not compatible with propagation ${mount.mountPropagation}`;
  if (wish === "IfPossible") return supported;
  if (wish !== "Enabled") return `unknown recursive read-only mode "${wish}"`;
  return (
    supported || `volume "${mount.name}" requested recursive read-only mode, but it is not supported by the runtime`
  );
}
