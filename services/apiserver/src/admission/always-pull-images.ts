// AlwaysPullImages: a pod can use an image that is already on its node only if its own credentials can pull it.
import { childAt, forbidden, type JsonObject, type KubeObject, objectAt, objectsAt, stringAt } from "@keelson/api";
import { withField } from "@keelson/rest";
import { type AdmissionPlugin, type AdmissionRequest, unchanged } from "./admission.ts";

const containerLists = ["initContainers", "containers", "ephemeralContainers"];

export const alwaysPullImages: AdmissionPlugin = {
  name: "AlwaysPullImages",
  mutate: (request) => {
    if (!addsImage(request)) return unchanged(request);
    const spec = objectAt(request.object, "spec");
    const changed = (list: string, change: (item: JsonObject) => JsonObject): JsonObject =>
      spec[list] === undefined ? {} : { [list]: objectsAt(spec, list).map(change) };
    const containers = containerLists.map((list) => changed(list, (one) => ({ ...one, imagePullPolicy: "Always" })));
    const volumes = changed("volumes", (volume) => {
      const image = childAt(volume, "image");
      return image === undefined ? volume : { ...volume, image: { ...image, pullPolicy: "Always" } };
    });
    const next = containers.reduce((all, one) => ({ ...all, ...one }), { ...spec, ...volumes });
    return { ok: true, value: withField(request.object, "spec", next) };
  },
  // A webhook may have changed the pod since.
  validate: (request) => {
    const other = addsImage(request) ? pullsOf(request.object).find(({ policy }) => policy !== "Always") : undefined;
    if (other === undefined) return undefined;
    const why = `${other.field}: Unsupported value: ${JSON.stringify(other.policy)}: supported values: "Always"`;
    return forbidden(request.kind, request.name, why);
  },
};

/** An update that brings no new image is left alone, because the pull policy of an older pod cannot change. */
function addsImage({ kind, subresource, operation, object, old }: AdmissionRequest): boolean {
  if (kind.group !== "" || kind.resource !== "pods" || subresource !== "") return false;
  if (operation !== "UPDATE") return operation === "CREATE";
  const before = new Set(pullsOf(old).map(({ image }) => image));
  return pullsOf(object).some(({ image }) => !before.has(image));
}

type Pull = { readonly field: string; readonly image: string; readonly policy: string };

function pullsOf(pod: KubeObject | undefined): readonly Pull[] {
  const containers = containerLists.flatMap((list) =>
    objectsAt(pod, "spec", list).map((container, index) => ({
      field: `spec.${list}[${index}].imagePullPolicy`,
      image: stringAt(container, "image"),
      policy: stringAt(container, "imagePullPolicy"),
    })),
  );
  const volumes = objectsAt(pod, "spec", "volumes").flatMap((volume, index) => {
    const source = childAt(volume, "image");
    const field = `spec.volumes[${index}].image.pullPolicy`;
    return source === undefined
      ? []
      : { field, image: stringAt(source, "reference"), policy: stringAt(source, "pullPolicy") };
  });
  return [...containers, ...volumes];
}
