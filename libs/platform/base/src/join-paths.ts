// Joins POSIX paths by their text alone, for layers that cannot import `node:path`.

/** Like Go's `path.Join`: resolves `.` and `..`, and drops repeated and trailing slashes. Nothing at all gives `.`. */
export function joinPaths(...paths: readonly string[]): string {
  const joined = paths.filter((path) => path !== "").join("/");
  const isAbsolute = joined.startsWith("/");
  const segments: string[] = [];
  for (const segment of joined.split("/")) {
    if (segment === "" || segment === ".") continue;
    if (segment !== "..") segments.push(segment);
    else if (segments.length > 0 && segments.at(-1) !== "..") segments.pop();
    else if (!isAbsolute) segments.push(segment);
  }
  return isAbsolute ? `/${segments.join("/")}` : segments.join("/") || ".";
}
