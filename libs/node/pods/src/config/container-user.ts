// Resolves a container's user where that depends on its image: without runAsUser the runtime is given the image's user, as
// upstream, so that it adds that user's groups. runAsNonRoot rejects an image that would run as root.
import type { Container, Pod } from "@keelson/api";

/** An image's user: a UID, or a name that can only be resolved inside the image. */
export type ImageUser = { readonly uid: number | undefined; readonly username: string };

export type ContainerUser =
  | { readonly ok: true; readonly imageUid: number | undefined; readonly imageUsername?: string }
  | { readonly ok: false; readonly message: string };

/** Whether the image's user must be looked up before the container can be created. */
export function needsImageUser(pod: Pod, container: Container): boolean {
  return identityOf(pod, container).user === undefined;
}

/** Error messages are upstream's, since users search for them. */
export function containerUser(pod: Pod, container: Container, image: ImageUser): ContainerUser {
  const { nonRoot, user } = identityOf(pod, container);
  const where = `(pod: "${pod.metadata?.name}_${pod.metadata?.namespace}(${pod.metadata?.uid})", container: ${container.name})`;
  const fail = (problem: string): ContainerUser => ({
    ok: false,
    message: `container has runAsNonRoot and ${problem} ${where}`,
  });
  if (nonRoot && user === 0) return { ok: false, message: `container's runAsUser breaks non-root policy ${where}` };
  if (nonRoot && user === undefined) {
    if (image.uid === 0 || (image.uid === undefined && image.username === "")) return fail("image will run as root");
    if (image.uid === undefined)
      return fail(`image has non-numeric user (${image.username}), cannot verify user is non-root`);
  }
  if (image.uid === undefined && image.username !== "")
    return { ok: true, imageUid: undefined, imageUsername: image.username };
  // An image that names no user runs as root.
  return { ok: true, imageUid: image.uid ?? 0 };
}

function identityOf(pod: Pod, container: Container): { readonly user: number | undefined; readonly nonRoot: boolean } {
  const [own, shared] = [container.securityContext, pod.spec?.securityContext];
  return {
    user: own?.runAsUser ?? shared?.runAsUser,
    nonRoot: own?.runAsNonRoot ?? shared?.runAsNonRoot ?? false,
  };
}
