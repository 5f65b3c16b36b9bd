// Which of a pod's volumes its containers use.
import type { Container, Pod, Volume } from "@keelson/api";
import { ephemeralContainers, initContainers, mainContainers } from "../pod-spec.ts";

/** As upstream, a volume that no container uses is not set up, so its ConfigMap or Secret need not exist. */
export function usedVolumes(pod: Pod): readonly Volume[] {
  const containers = [...initContainers(pod), ...mainContainers(pod), ...ephemeralContainers(pod)];
  const used = new Set(
    containers.flatMap(({ volumeMounts = [], volumeDevices = [], env = [] }) => [
      ...[...volumeMounts, ...volumeDevices].map(({ name }) => name),
      ...env.flatMap(({ valueFrom }) => valueFrom?.fileKeyRef?.volumeName ?? []),
    ]),
  );
  return (pod.spec?.volumes ?? []).filter(({ name }) => used.has(name));
}

/** The images of the container's `image` volumes, in the shape of containers, so that they are pulled like those. */
export function volumeImages(pod: Pod, { volumeMounts = [] }: Container): readonly Container[] {
  return (pod.spec?.volumes ?? []).flatMap(({ name, image }) => {
    if (image === undefined || !volumeMounts.some((mount) => mount.name === name)) return [];
    const policy = image.pullPolicy === undefined ? {} : { imagePullPolicy: image.pullPolicy };
    return { name: volumeImageName(name), image: image.reference ?? "", ...policy };
  });
}

/** No container can have this name. */
export function volumeImageName(volume: string): string {
  return `volume/${volume}`;
}
