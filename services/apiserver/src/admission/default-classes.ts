// DefaultStorageClass and DefaultIngressClass: an object without a class gets the one marked as default.
import { childAt, classOfClaim, defaultClass, objectAt, type PersistentVolumeClaim } from "@keelson/api";
import { withField } from "@keelson/rest";
import type { Lookup } from "../storage/lookup.ts";
import { type AdmissionPlugin, isCore, unchanged } from "./admission.ts";

/** A claim created before a default class exists is assigned one later by the volume binder. */
export function defaultStorageClass(lookup: Lookup): AdmissionPlugin {
  return {
    name: "DefaultStorageClass",
    mutate: (request) => {
      if (request.operation !== "CREATE" || !isCore(request, "persistentvolumeclaims")) return unchanged(request);
      if (classOfClaim(request.object as PersistentVolumeClaim) !== undefined) return unchanged(request);
      const found = defaultClass("storage", lookup.all("storageclasses"));
      if (found === undefined) return unchanged(request);
      const spec = { ...childAt(request.object, "spec"), storageClassName: found.metadata.name ?? "" };
      return { ok: true, value: withField(request.object, "spec", spec) };
    },
  };
}

const olderClassAnnotation = "kubernetes.io/ingress.class";

export function defaultIngressClass(lookup: Lookup): AdmissionPlugin {
  return {
    name: "DefaultIngressClass",
    mutate: (request) => {
      const { kind, object, operation, subresource } = request;
      const isIngress = kind.group === "networking.k8s.io" && kind.resource === "ingresses" && subresource === "";
      const spec = objectAt(object, "spec");
      const isNamed =
        spec["ingressClassName"] !== undefined || object.metadata.annotations?.[olderClassAnnotation] !== undefined;
      if (operation !== "CREATE" || !isIngress || isNamed) return unchanged(request);
      const found = defaultClass("ingress", lookup.all("ingressclasses"));
      if (found === undefined) return unchanged(request);
      const named = { ...spec, ingressClassName: found.metadata.name ?? "" };
      return { ok: true, value: withField(object, "spec", named) };
    },
  };
}
