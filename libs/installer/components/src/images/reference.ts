// Image names as a container runtime stores them.

/** `app` becomes `docker.io/library/app:latest`. A digest replaces the tag, as in `app:1@sha256:…`. */
export function normalizeReference(name: string): string {
  const [first = "", ...rest] = name.split("/");
  const hasHost = rest.length > 0 && (/[.:A-Z]/.test(first) || first === "localhost");
  const host = !hasHost || first === "index.docker.io" ? "docker.io" : first;
  const path = (hasHost ? rest.join("/") : name).replace(/:[^:@]*@/, "@");
  const library = host === "docker.io" && !path.includes("/") ? "library/" : "";
  return `${host}/${library}${path}${/[:@]/.test(path) ? "" : ":latest"}`;
}

/** A normalized reference with `digest` in place of its tag or digest. */
export function referenceByDigest(reference: string, digest: string): string {
  return `${reference.replace(/@.*$|:[^:/@]*$/, "")}@${digest}`;
}
