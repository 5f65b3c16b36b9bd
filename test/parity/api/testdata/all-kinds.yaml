# Fields of Kubernetes 1.37 that kube-apiserver 1.34 reports as unknown. No case is generated for them.
newerFields:
  - apiextensions.v1.CustomResourceDefinitionStatus.observedGeneration
  - autoscaling.v2.HorizontalPodAutoscalerCondition.observedGeneration
  - core.v1.NodeStatus.declaredFeatures
  - core.v1.NodeSystemInfo.runningInUserNamespace
  - core.v1.PodCertificateProjection.userAnnotations
  - core.v1.PodStatus.allocatedResources
  - core.v1.PodStatus.resources
  - core.v1.ResourceHealth.message
  - core.v1.VolumeMountStatus.volumeStatus
  - storage.v1.CSIDriverSpec.preventPodSchedulingIfMissing
  - storage.v1.CSIDriverSpec.serviceAccountTokenInSecrets
  - storage.v1.CSINode.status
# Listed differences that occur in many kinds.
differences:
  - aspects: [code]
    detail: "^upstream 599 NoResponse.*; ours 422"
    reason: kube-apiserver 1.34 panics while it validates these objects, and closes the connection. Keelson rejects them.
  - aspects: [code]
    detail: "^upstream 500 : failed to (create typed patch object|convert new object) .*; ours 400"
    reason: Upstream reports an apply of a malformed object as an internal error. It is the client's mistake, so Keelson answers 400.
  - aspects: [causes]
    detail: "^only (upstream: FieldValueInvalid metadata.ownerReferences[.:]|ours: \\w+ metadata.ownerReferences\\[)"
    reason: 1.37 reports the index of an owner reference, and an empty field as Required (k8s.io/apimachinery v0.37.0, pkg/api/validation/objectmeta.go).
  - aspects: [accepted]
    case: ^Endpoint(s|Slice.discovery) .*="127.0.0.1"$
    detail: may not be in the loopback range
    reason: A Keelson API server that listens on loopback serves a cluster on one host, whose endpoints are on loopback too. Any other rejects them.
  - aspects: [causes]
    case: clientConfig.service
    detail: FieldValueRequired .*lientConfig.service.name
    reason: 1.34 reports a missing service name at `namespace` and a missing namespace at `name`. Keelson names the field that is missing.
  - aspects: [code]
    case: ^Binding
    detail: "^upstream 500 : target.*; ours 400"
    reason: Upstream reports the invalid target of a Binding as an internal error.
  - aspects: [causes]
    detail: does not contain declared merge key
    reason: Both answer 500 to a strategic merge patch whose item lacks its merge key. Upstream's Status has no reason, Keelson's says Unknown.
  - aspects: [rejected]
    detail: "^FieldValueRequired \\S*template.spec.volumes\\[0\\].image.reference: Required value$"
    reason: Since 1.37 an image volume needs a reference in a pod template too (kubernetes/kubernetes#135989).
  - aspects: [object]
    case: ^DeviceTaintRule.* update spec.taint.effect=
    detail: '^only ours: spec.taint.timeAdded="<now>"$'
    reason: Since 1.36 a new effect gets a new time (kubernetes/kubernetes#137167).
  - aspects: [warnings]
    case: "^Service "
    detail: '^only ours: (spec.externalIPs is deprecated and may no longer be implemented in some clusters|spec.trafficDistribution: "PreferClose" is deprecated; use "PreferSameZone")$'
    reason: PreferClose is deprecated since 1.35 (kubernetes/kubernetes#134457), and externalIPs since 1.36 (kubernetes/kubernetes#137293).
  - aspects: [object]
    case: "^Pod \\w+: status status(.resourceClaimStatuses(.0)?|.extendedResourceClaimStatus)?( removed|=\\[\\])"
    detail: "^only (ours: status.*(resourceClaimStatuses|extendedResourceClaimStatus)|upstream: status=)"
    reason: Since 1.37 a status update that omits the pod's claims keeps them (kubernetes/kubernetes#139876).
