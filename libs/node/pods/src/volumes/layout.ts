// The kubelet's per-pod directory layout. It is upstream's, so that node tools work.
import { AppError } from "@keelson/base";

export function podsDirectory(root: string): string {
  return `${root}/pods`;
}

/** Throws AppError `pod.uid` if the UID is not a safe path segment, since this directory is later deleted. */
export function podDirectory(root: string, uid: string): string {
  if (!/^[\w-][\w.-]*$/.test(uid)) throw new AppError("pod.uid", `invalid pod UID ${JSON.stringify(uid)}`);
  return `${podsDirectory(root)}/${uid}`;
}

/** `<pod>/volumes/kubernetes.io~<kind>/<volume>`; `kind` is the plug-in's name, as `empty-dir`. */
export function volumeDirectory(podPath: string, kind: string, volume: string): string {
  return `${podPath}/volumes/kubernetes.io~${kind}/${volume}`;
}

/** The managed `/etc/hosts` of a pod. */
export function hostsFilePath(podPath: string): string {
  return `${podPath}/etc-hosts`;
}

/** Holds the termination message files of one container's runs, by ID. */
export function containerDirectory(podPath: string, container: string): string {
  return `${podPath}/containers/${container}`;
}

/** Where a subPath is bind-mounted before it is passed to a container. */
export function subPathDirectory(podPath: string, volume: string, container: string): string {
  return `${podPath}/volume-subpaths/${volume}/${container}`;
}

const pathLengthMax = 4096;
const nameLengthMax = 255;

/** Validates a file path inside a volume. Names that begin with `..` are reserved for the atomic writer. */
export function filePathProblem(path: string): string | undefined {
  if (path === "") return 'invalid path: must not be empty: ""';
  if (path.startsWith("/")) return `invalid path: must be relative path: ${path}`;
  if (path.length > pathLengthMax) return `invalid path: must be less than or equal to ${pathLengthMax} characters`;
  const names = path.split("/");
  if (names.includes("..")) return `invalid path: must not contain '..': ${path}`;
  if (names.some((name) => name.length > nameLengthMax))
    return `invalid path: filenames must be less than or equal to ${nameLengthMax} characters`;
  if (path.startsWith("..")) return `invalid path: must not start with '..': ${path}`;
  return undefined;
}

/** Without `.` and empty names: `a//./b` is `a/b`. */
export function cleanPath(path: string): string {
  return path
    .split("/")
    .filter((name) => name !== "" && name !== ".")
    .join("/");
}

/** The record of the host IDs of a pod's user namespace. */
export function userNamespacePath(podPath: string): string {
  return `${podPath}/userns`;
}
