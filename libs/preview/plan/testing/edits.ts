// A short way for tests to write down a change.
import { textAt } from "@keelson/api";
import type { Change } from "../src/change.ts";
import type { Manifest } from "./manifests.ts";

/** A change of objects, or of one node. */
export type Edit =
  | {
      readonly apply?: readonly Manifest[];
      readonly delete?: readonly Manifest[];
      readonly hooks?: readonly Manifest[];
      readonly isVersionOnly?: boolean;
    }
  | { readonly drain: string }
  | { readonly lose: string };

/** Objects are changed as by an upgrade of a Helm release. So a field that only the version in `existing` has is removed. */
export function changeOf(edit: Edit, existing: readonly Manifest[]): Change {
  if ("drain" in edit) return { kind: "drain", node: edit.drain };
  if ("lose" in edit) return { kind: "lose", selector: edit.lose };
  const { apply: objects = [], delete: deleted = [], hooks = [], isVersionOnly } = edit;
  const idOf = ({ kind, metadata }: Manifest): string => `${kind}/${metadata.namespace ?? "default"}/${metadata.name}`;
  const applied = new Set(objects.map(idOf));
  const previous = [...existing.filter((one) => applied.has(idOf(one))), ...deleted];
  // Helm can write a custom resource together with its definition only if that is in the chart's `crds` folder.
  const definitions = objects.filter(
    (one) =>
      !existing.some((old) => idOf(old) === idOf(one)) &&
      objects.some(({ kind }) => kind === textAt(one, "spec", "names", "kind")),
  );
  const release = { release: "test", namespace: "default", hooks, definitions, isVersionOnly };
  const templates = objects.filter((one) => !definitions.includes(one));
  // An upgrade to nothing would stand for a rendering that has failed.
  const action = objects.length === 0 ? "delete" : "upgrade";
  return { kind: "helm", action, method: "patch", ...release, previous, objects: templates };
}
