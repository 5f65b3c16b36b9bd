// Describes PersistentVolumeClaims and PersistentVolumes.
import { listAt, textAt } from "@keelson/api";
import { type Describer, facts, link, table } from "./detail.ts";

const classes = "storageclasses.storage.k8s.io";

export const claim: Describer = {
  covers: ["spec.volumeName", "spec.storageClassName"],
  related: () => ({ resource: "pods", query: {} }),
  describe: ({ object, namespace, related = [] }) => {
    const name = textAt(object, "metadata", "name");
    const users = related.filter((pod) =>
      listAt(pod, "spec", "volumes").some((volume) => textAt(volume, "persistentVolumeClaim", "claimName") === name),
    );
    const rows = users.map((pod) => [
      link("pods", namespace, textAt(pod, "metadata", "name")),
      textAt(pod, "status", "phase"),
      link("nodes", "", textAt(pod, "spec", "nodeName")),
    ]);
    return [
      ...facts("Binding", [
        ["Volume", link("persistentvolumes", "", textAt(object, "spec", "volumeName"))],
        ["Class", link(classes, "", textAt(object, "spec", "storageClassName"))],
      ]),
      ...table("Used by", ["Pod", "Phase", "Node"], rows),
    ];
  },
};

export const volume: Describer = {
  covers: ["spec.claimRef", "spec.storageClassName"],
  describe: ({ object }) => {
    const [namespace = "", name = ""] = ["namespace", "name"].map((field) => textAt(object, "spec", "claimRef", field));
    return facts("Binding", [
      ["Claim", link("persistentvolumeclaims", namespace, name)],
      ["Namespace", link("namespaces", "", namespace)],
      ["Class", link(classes, "", textAt(object, "spec", "storageClassName"))],
    ]);
  },
};
