// Grades the classes that other objects name: of priority, runtime, storage and Ingress. A default class acts on those that name none.
import { fieldAt, type KubeObject, stringAt } from "@keelson/api";
import type { ObjectRef } from "../../report.ts";
import { assumptions } from "../assumptions.ts";
import type { Moment } from "../moment.ts";
import type { Context, Difference, Rule } from "../rule.ts";
import { userOf } from "../users.ts";

const kinds = ["PriorityClass", "RuntimeClass", "StorageClass", "IngressClass", "CSIDriver"];

function isDefault(object: KubeObject): boolean {
  const annotations = Object.entries(object.metadata.annotations ?? {});
  return (
    fieldAt(object, "globalDefault") === true ||
    annotations.some(([key, value]) => key.endsWith("/is-default-class") && value === "true")
  );
}

/** A claim or an Ingress without a class gets nothing while there is no default. A pod runs all the same, and would get another priority. */
function fillsGap({ ref }: Difference<"created">, { before }: Context): boolean {
  if (ref.kind !== "StorageClass" && ref.kind !== "IngressClass") return false;
  return (
    !before.list(ref.resource).some(isDefault) &&
    !hasClassless(before, ref) &&
    before.certainUsersOf(ref, ["", "networking.k8s.io"]).length === 0
  );
}

/** Without any Ingress, nothing relies on the default class. Claims without a class also come from the templates of workloads. */
function isIdleDefault({ ref }: Difference<"deleted">, { after }: Context): boolean {
  return ref.kind === "IngressClass" && after.list("ingresses.networking.k8s.io").length === 0;
}

function hasClassless(moment: Moment, { kind }: ObjectRef): boolean {
  const [resource, field] =
    kind === "StorageClass"
      ? ["persistentvolumeclaims", "storageClassName"]
      : ["ingresses.networking.k8s.io", "ingressClassName"];
  return moment.list(resource).some((one) => stringAt(one, "spec", field) === "");
}

/** The rules about classes. */
export const classRules: readonly Rule[] = [
  {
    name: "class-created",
    grade: "harmless",
    isProof: true,
    type: "created",
    kinds,
    claim: ({ object }) => !isDefault(object) && "is created",
  },
  {
    name: "first-default-class-created",
    grade: "harmless",
    isProof: true,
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
    assumption: assumptions.noHiddenUser,
    type: "deleted",
    kinds,
    claim: (one, context) =>
      (!isDefault(one.object) || isIdleDefault(one, context)) &&
      userOf(context.after, one.ref) === undefined &&
      "is deleted, and nothing names it",
  },
];
