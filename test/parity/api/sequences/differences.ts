// The accepted differences from kube-apiserver 1.34, by sequence. A pattern matches a line of the report.
export type ListedDifference = { readonly pattern: RegExp; readonly reason: string };

const internalError = (step: string): ListedDifference => ({
  pattern: new RegExp(`^${step}: ((body\\.)?code: upstream 500, ours 400|body\\.reason:)`),
  reason: "Upstream reports the client's mistake as an internal error.",
});

const otherUid = (step: string): ListedDifference => ({
  pattern: new RegExp(`^${step}: ((body\\.)?code: upstream 422, ours 409|body\\.(details|message|reason))`),
  reason: "A patch with the uid of an earlier object is a conflict, as a PUT is. Keelson's components retry on that.",
});

const scaleTime: ListedDifference = {
  pattern: / scale\.hasTime: upstream false/,
  reason: "Upstream loses the time of a field manager that writes through the scale subresource.",
};

const revisionOfDeletion = (step: string): ListedDifference => ({
  pattern: new RegExp(`^${step}: body\\.metadata\\.resourceVersion:`),
  reason:
    "A write that removes the last finalizer returns the revision of the deletion. Upstream returns the one before.",
});

const subresourceManager: ListedDifference = {
  pattern: /(status|scale): review: (object|oldObject)\.metadata\.managedFields/,
  reason:
    "The field manager of a write to a subresource is recorded after admission, so webhooks do not see its entry.",
};

const nullTime: ListedDifference = {
  pattern: /f:(creationTimestamp|last\w+Time): upstream \{\}/,
  reason: "In Keelson, a time that is null has no owner.",
};

export const listedDifferences: Readonly<Record<string, readonly ListedDifference[]>> = {
  "update-preconditions": [internalError("create with a resource version"), otherUid("patch of the uid")],
  "update-custom": [scaleTime],
  "update-status": [scaleTime],
  "update-service": [
    {
      pattern: /^ExternalName: .*f:internalTrafficPolicy: upstream \{\}/,
      reason: "Upstream keeps the owner of a field that the change of type removes.",
    },
  ],
  "apply-preconditions": [otherUid("other uid")],
  "apply-custom": [
    internalError("unknown field"),
    {
      pattern: /Apply status\.fieldsV1\.f:metadata: upstream .*, ours undefined/,
      reason: "A write to the status of a custom resource owns no metadata, as in Kubernetes 1.36 and later.",
    },
  ],
  "apply-deployment": [nullTime],
  "apply-subresources": [scaleTime],
  "apply-finalizers": [revisionOfDeletion("released")],
  "delete-finalizers": [revisionOfDeletion("finalizer removed")],
  "delete-namespace": [revisionOfDeletion("finalize")],
  "webhook-mutating-reviews": [subresourceManager],
  "webhook-validating-reviews": [subresourceManager],
  "definition-status": [
    {
      pattern: /^delete: metadata\.(deletionGracePeriodSeconds|generation):/,
      reason: "Keelson marks a CRD for deletion like any other object. Upstream only sets the time.",
    },
  ],
  "definition-no-subresources": [
    {
      pattern: /^other kind: /,
      reason: "Keelson rejects a body of another kind when it decodes it, with 400 instead of 422.",
    },
    { pattern: /^no kind: /, reason: "Keelson takes a missing kind from the path, as both do for built-in kinds." },
  ],
  "definition-conversion": [
    {
      pattern: /^apply of a field owned at another version: /,
      reason:
        "Keelson compares the paths of all versions as they are. Upstream converts the object to each owner's version.",
    },
  ],
  "list-pages": [
    { pattern: /^malformed labels: body\.message:/, reason: "The parsers expect different tokens there." },
  ],
  "events-of-both-groups": [
    {
      pattern: /^in the other group: body\.reporting\w+: upstream undefined, ours ""/,
      reason: "Keelson writes an empty reporter in both groups, upstream only in the core group.",
    },
  ],
  "pod-subresources": [nullTime],
  "reviews-of-access": [
    {
      pattern: /: body\.metadata: upstream \{"managedFields"/,
      reason: "A review is not stored, so Keelson records no field manager.",
    },
  ],
};
