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
# Listed differences that occur in many kinds.
differences:
  - aspects: [code]
    detail: "^upstream 599 NoResponse.*; ours 422"
    reason: kube-apiserver 1.34 panics while it validates these objects, and closes the connection. Keelson rejects them.
