// Image names as a container runtime stores them.

/** `app` becomes `docker.io/library/app:latest`. */
export function normalizeReference(name: string): string {
  const [first = "", ...rest] = name.split("/");
  const hasHost = rest.length > 0 && (/[.:]/.test(first) || first === "localhost");
  const host = !hasHost || first === "index.docker.io" ? "docker.io" : first;
  const path = hasHost ? rest.join("/") : name;
  const library = host === "docker.io" && !path.includes("/") ? "library/" : "";
  return `${host}/${library}${path}${/[:@]/.test(path) ? "" : ":latest"}`;
}
