// Rules for file paths. Each function returns the problems of one path.

export function backstepProblems(path: string): string[] {
  return path.includes("..") && path.split("/").includes("..") ? ["must not contain '..'"] : [];
}

/** A path that stays below the directory it is relative to. */
export function descendingPathProblems(path: string): string[] {
  return [...(path.startsWith("/") ? ["must be a relative path"] : []), ...backstepProblems(path)];
}

/** A file that the kubelet writes into a volume, where names that start with `..` are the kubelet's own. */
export function volumeFileProblems(path: string): string[] {
  const isReserved = path.startsWith("..") && !path.startsWith("../");
  return [...descendingPathProblems(path), ...(isReserved ? ["must not start with '..'"] : [])];
}
