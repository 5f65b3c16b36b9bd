// --allow-privileged=false: rejects privileged containers in pods and pod templates, as upstream's validation does. A
// container that is already stored as privileged does not block other changes to its object.
import { childAt, invalid, type KubeObject, objectsAt, Problems, stringAt } from "@keelson/api";
import type { AdmissionPlugin } from "./admission.ts";

/** Where the built-in kinds have a pod spec. */
const podSpecPaths = ["spec", "template.spec", "spec.template.spec", "spec.jobTemplate.spec.template.spec"];
const containerLists = ["initContainers", "containers", "ephemeralContainers"];

export const denyPrivilegedContainers: AdmissionPlugin = {
  name: "DenyPrivilegedContainers",
  validate: ({ kind, operation, object, old }) => {
    if (kind.custom !== undefined || operation === "DELETE") return undefined;
    const stored = new Set(privilegedIn(old).map(({ name }) => name));
    const problems = new Problems();
    for (const { name, field } of privilegedIn(object))
      if (!stored.has(name)) problems.at(field).forbidden("disallowed by cluster policy");
    return problems.found.length === 0 ? undefined : invalid(kind, object.metadata.name ?? "", problems.found);
  },
};

function privilegedIn(object: KubeObject | undefined): readonly { readonly name: string; readonly field: string }[] {
  return podSpecPaths.flatMap((path) => {
    const spec = childAt(object, ...path.split("."));
    return containerLists.flatMap((list) =>
      objectsAt(spec, list).flatMap((container, index) =>
        childAt(container, "securityContext")?.["privileged"] === true
          ? [{ name: stringAt(container, "name"), field: `${path}.${list}[${index}].securityContext.privileged` }]
          : [],
      ),
    );
  });
}
