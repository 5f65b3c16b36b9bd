// The CSR fields that the server sets: the requester's identity and the timestamps of conditions.
import { type CertificateSigningRequest, formatTime, type KubeObject, objectAt } from "@keelson/api";
import { type UserInfo, withField } from "@keelson/rest";
import type { KindHooks } from "../../rest/kind-hooks.ts";

export const certificateSigningRequestHooks: KindHooks = {
  beforeCreate: (request, { user }) => requestedBy(user, request),
  beforeUpdate: (request, old, { startedMs }) => datedConditions(request, old, startedMs),
};

/** Approvers rely on the requester's identity, so the server always sets it and ignores the client's values. */
function requestedBy({ name, uid, groups, extra }: UserInfo, object: KubeObject): KubeObject {
  const { uid: _uid, extra: _extra, ...spec } = objectAt(object, "spec");
  const more = { ...(uid === "" ? {} : { uid }), ...(Object.keys(extra).length === 0 ? {} : { extra }) };
  return withField(object, "spec", { ...spec, username: name, groups, ...more });
}

/** Fills in missing condition timestamps. An unchanged condition keeps its lastTransitionTime. */
function datedConditions(object: KubeObject, stored: KubeObject, nowMs: number): KubeObject {
  const { status } = object as CertificateSigningRequest;
  if (status?.conditions === undefined) return object;
  const before = (stored as CertificateSigningRequest).status?.conditions ?? [];
  const now = formatTime(nowMs);
  const conditions = status.conditions.map((condition) => {
    const same = before.find(({ type, status: said }) => type === condition.type && said === condition.status);
    return {
      ...condition,
      lastUpdateTime: condition.lastUpdateTime ?? now,
      lastTransitionTime: condition.lastTransitionTime ?? same?.lastTransitionTime ?? now,
    };
  });
  return withField(object, "status", { ...status, conditions });
}
