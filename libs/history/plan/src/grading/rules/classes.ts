// Grades the classes that other objects name: of priority, runtime, storage and Ingress. A default class acts on those that name none.
import { fieldAt, type KubeObject, stringAt } from "@keelson/api";
import type { ObjectRef } from "../../report.ts";
import type { Moment } from "../moment.ts";
import type { Context, Difference, Rule } from "../rule.ts";
import { isUsed } from "../users.ts";

const kinds = ["PriorityClass", "RuntimeClass", "StorageClass", "IngressClass", "CSIDriver"];

function isDefault(object: KubeObject): boolean {
  const annotations = Object.entries(object.metadata.annotations ?? {});
  return (
    fieldAt(object, "globalDefault") === true ||
    annotations.some(([key, value]) => key.endsWith("/is-default-class") && value === "true")
  );
}

/** A claim or an Ingress without a class gets nothing while there is no default. A pod runs all the same, and would get another priority. */
function fillsGap({ ref, object }: Difference<"created">, { before }: Context): boolean {
  if (ref.kind !== "StorageClass" && ref.kind !== "IngressClass") return false;
  return !before.list(ref.resource).some(isDefault) && !hasUsers(before, ref, object);
}

/** Without any Ingress, nothing relies on the default class. Claims without a class also come from the templates of workloads. */
function isIdleDefault({ ref }: Difference<"deleted">, { after }: Context): boolean {
  return ref.kind === "IngressClass" && after.list("ingresses.networking.k8s.io").length === 0;
}

function hasUsers(moment: Moment, ref: ObjectRef, object: KubeObject): boolean {
  const anyNames = (resource: string, ...path: readonly string[]): boolean =>
    moment
      .list(resource)
      .some((one) => stringAt(one, ...path) === ref.name || (isDefault(object) && stringAt(one, ...path) === ""));
  switch (ref.kind) {
    case "StorageClass":
      return anyNames("persistentvolumeclaims", "spec", "storageClassName");
    case "IngressClass":
      return anyNames("ingresses.networking.k8s.io", "spec", "ingressClassName");
    case "CSIDriver":
      return anyNames("persistentvolumes", "spec", "csi", "driver");
    default:
      return isUsed(moment, ref);
  }
}

/** The rules about classes. */
export const classRules: readonly Rule[] = [
  {
    name: "class-created",
    grade: "harmless",
    type: "created",
    kinds,
    claim: ({ object }) => !isDefault(object) && "is created",
  },
  {
    name: "first-default-class-created",
    grade: "harmless",
    type: "created",
    kinds,
    claim: (one, context) =>
      isDefault(one.object) && fillsGap(one, context) && "is the first default, and no object is without a class",
  },
  {
    name: "default-class-created",
    grade: "unknown",
    type: "created",
    kinds,
    claim: ({ object }) => isDefault(object) && "becomes the default for all later objects that name no class",
  },
  {
    name: "unused-class-deleted",
    grade: "harmless",
    type: "deleted",
    kinds,
    claim: (one, context) =>
      (!isDefault(one.object) || isIdleDefault(one, context)) &&
      !hasUsers(context.after, one.ref, one.object) &&
      "is deleted, and nothing names it",
  },
];
