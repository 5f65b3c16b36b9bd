// Builds the AdmissionReview request sent to a webhook. Versions v1 and v1beta1 have the same fields.
import type { GroupVersionKind, GroupVersionResource, JsonObject, KubeObject } from "@keelson/api";
import type { UserInfo } from "@keelson/rest";
import type { Operation } from "./rule.ts";

export type ReviewVersion = "v1" | "v1beta1";

export type ReviewSubject = {
  readonly uid: string;
  /** The kind in which the objects are sent to the webhook. */
  readonly kind: GroupVersionKind;
  readonly resource: GroupVersionResource;
  /** The kind of the original request. */
  readonly requestKind: GroupVersionKind;
  readonly requestResource: GroupVersionResource;
  readonly subresource: string;
  readonly name: string;
  readonly namespace: string;
  readonly operation: Operation;
  readonly user: UserInfo;
  readonly dryRun: boolean;
  readonly object: KubeObject | undefined;
  readonly old: KubeObject | undefined;
  readonly options: JsonObject | undefined;
};

/** The first listed version that this server supports; undefined if there is none. */
export function reviewVersionOf(offered: readonly string[]): ReviewVersion | undefined {
  return offered.find((version): version is ReviewVersion => version === "v1" || version === "v1beta1");
}

/** The request body. */
export function admissionReview(version: ReviewVersion, about: ReviewSubject): object {
  const { subresource, name, namespace, user } = about;
  return {
    kind: "AdmissionReview",
    apiVersion: `admission.k8s.io/${version}`,
    request: {
      uid: about.uid,
      kind: about.kind,
      resource: about.resource,
      ...(subresource === "" ? {} : { subResource: subresource }),
      requestKind: about.requestKind,
      requestResource: about.requestResource,
      ...(subresource === "" ? {} : { requestSubResource: subresource }),
      ...(name === "" ? {} : { name }),
      ...(namespace === "" ? {} : { namespace }),
      operation: about.operation,
      userInfo: {
        username: user.name,
        ...(user.uid === "" ? {} : { uid: user.uid }),
        groups: user.groups,
        ...(Object.keys(user.extra).length === 0 ? {} : { extra: user.extra }),
      },
      object: about.object ?? null,
      oldObject: about.old ?? null,
      dryRun: about.dryRun,
      options: about.options ?? null,
    },
  };
}
