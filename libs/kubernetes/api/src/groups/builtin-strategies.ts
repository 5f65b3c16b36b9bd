// The strategies of the built-in kinds, by schema definition.
import type { AnyStrategy } from "../strategies/strategy.ts";
import { mutatingPolicyBindingStrategy } from "./admissionregistration/mutating-admission-policy-binding.ts";
import { mutatingPolicyStrategy } from "./admissionregistration/mutating-admission-policy.ts";
import { mutatingWebhookStrategy } from "./admissionregistration/mutating-webhook-configuration.ts";
import { admissionPolicyBindingStrategy } from "./admissionregistration/validating-admission-policy-binding.ts";
import { admissionPolicyStrategy } from "./admissionregistration/validating-admission-policy.ts";
import { validatingWebhookStrategy } from "./admissionregistration/validating-webhook-configuration.ts";
import { customResourceDefinitionStrategy } from "./apiextensions/custom-resource-definition.ts";
import { apiServiceStrategy } from "./apiregistration/api-service.ts";
import { controllerRevisionStrategy } from "./apps/controller-revision.ts";
import { daemonSetStrategy } from "./apps/daemon-set.ts";
import { deploymentStrategy } from "./apps/deployment.ts";
import { replicaSetStrategy } from "./apps/replica-set.ts";
import { statefulSetStrategy } from "./apps/stateful-set.ts";
import { hpaStrategy, hpaV1Strategy } from "./autoscaling/horizontal-pod-autoscaler/strategy.ts";
import { scaleStrategy } from "./autoscaling/scale.ts";
import { cronJobStrategy } from "./batch/cron-job.ts";
import { jobStrategy } from "./batch/job/strategy.ts";
import { certificateSigningRequestStrategy } from "./certificates/certificate-signing-request.ts";
import { clusterTrustBundleStrategy } from "./certificates/cluster-trust-bundle.ts";
import { podCertificateRequestStrategy } from "./certificates/pod-certificate-request.ts";
import { leaseStrategy } from "./coordination/lease.ts";
import { componentStatusStrategy } from "./core/component-status.ts";
import { configMapStrategy } from "./core/config-map.ts";
import { endpointsStrategy } from "./core/endpoints.ts";
import { eventStrategy } from "./core/event.ts";
import { limitRangeStrategy } from "./core/limit-range.ts";
import { namespaceStrategy } from "./core/namespace.ts";
import { nodeStrategy } from "./core/node.ts";
import { persistentVolumeClaimStrategy } from "./core/persistent-volume-claim/strategy.ts";
import { persistentVolumeStrategy } from "./core/persistent-volume/strategy.ts";
import { podTemplateStrategy } from "./core/pod-template.ts";
import { podStrategy } from "./core/pod/strategy.ts";
import { replicationControllerStrategy } from "./core/replication-controller.ts";
import { resourceQuotaStrategy } from "./core/resource-quota.ts";
import { secretStrategy } from "./core/secret.ts";
import { serviceAccountStrategy } from "./core/service-account.ts";
import { serviceStrategy } from "./core/service/strategy.ts";
import { endpointSliceStrategy } from "./discovery/endpoint-slice.ts";
import { groupedEventStrategy } from "./events/event.ts";
import { flowSchemaStrategy } from "./flowcontrol/flow-schema.ts";
import { priorityLevelStrategy } from "./flowcontrol/priority-level-configuration.ts";
import { ingressClassStrategy } from "./networking/ingress-class.ts";
import { ingressStrategy } from "./networking/ingress.ts";
import { ipAddressStrategy } from "./networking/ip-address.ts";
import { networkPolicyStrategy } from "./networking/network-policy.ts";
import { serviceCidrStrategy } from "./networking/service-cidr.ts";
import { runtimeClassStrategy } from "./node/runtime-class.ts";
import { podDisruptionBudgetStrategy } from "./policy/pod-disruption-budget.ts";
import { roleBindingStrategy } from "./rbac/role-binding.ts";
import { roleStrategy } from "./rbac/role.ts";
import { deviceClassStrategy } from "./resource/device-class.ts";
import { deviceTaintRuleStrategy } from "./resource/device-taint-rule.ts";
import { resourceClaimTemplateStrategy } from "./resource/resource-claim-template.ts";
import { resourceClaimStrategy } from "./resource/resource-claim.ts";
import { resourceSliceStrategy } from "./resource/resource-slice.ts";
import { priorityClassStrategy } from "./scheduling/priority-class.ts";
import { csiDriverStrategy } from "./storage/csi-driver.ts";
import { csiNodeStrategy } from "./storage/csi-node.ts";
import { csiStorageCapacityStrategy } from "./storage/csi-storage-capacity.ts";
import { storageClassStrategy } from "./storage/storage-class.ts";
import { volumeAttachmentStrategy } from "./storage/volume-attachment.ts";
import { volumeAttributesClassStrategy } from "./storage/volume-attributes-class.ts";
import { storageVersionMigrationStrategy } from "./storagemigration/storage-version-migration.ts";

export const builtinStrategies: Readonly<Record<string, AnyStrategy>> = {
  "admissionregistration.v1.MutatingAdmissionPolicy": mutatingPolicyStrategy,
  "admissionregistration.v1.MutatingAdmissionPolicyBinding": mutatingPolicyBindingStrategy,
  "admissionregistration.v1.MutatingWebhookConfiguration": mutatingWebhookStrategy,
  "admissionregistration.v1.ValidatingAdmissionPolicy": admissionPolicyStrategy,
  "admissionregistration.v1.ValidatingAdmissionPolicyBinding": admissionPolicyBindingStrategy,
  "admissionregistration.v1.ValidatingWebhookConfiguration": validatingWebhookStrategy,
  "apiextensions.v1.CustomResourceDefinition": customResourceDefinitionStrategy,
  "apiregistration.v1.APIService": apiServiceStrategy,
  "apps.v1.ControllerRevision": controllerRevisionStrategy,
  "apps.v1.DaemonSet": daemonSetStrategy,
  "apps.v1.Deployment": deploymentStrategy,
  "apps.v1.ReplicaSet": replicaSetStrategy,
  "apps.v1.StatefulSet": statefulSetStrategy,
  "autoscaling.v1.HorizontalPodAutoscaler": hpaV1Strategy,
  "autoscaling.v1.Scale": scaleStrategy,
  "autoscaling.v2.HorizontalPodAutoscaler": hpaStrategy,
  "batch.v1.CronJob": cronJobStrategy,
  "batch.v1.Job": jobStrategy,
  "certificates.v1.CertificateSigningRequest": certificateSigningRequestStrategy,
  "certificates.v1.ClusterTrustBundle": clusterTrustBundleStrategy,
  "certificates.v1.PodCertificateRequest": podCertificateRequestStrategy,
  "coordination.v1.Lease": leaseStrategy,
  "core.v1.ComponentStatus": componentStatusStrategy,
  "core.v1.ConfigMap": configMapStrategy,
  "core.v1.Endpoints": endpointsStrategy,
  "core.v1.Event": eventStrategy,
  "core.v1.LimitRange": limitRangeStrategy,
  "core.v1.Namespace": namespaceStrategy,
  "core.v1.Node": nodeStrategy,
  "core.v1.PersistentVolume": persistentVolumeStrategy,
  "core.v1.PersistentVolumeClaim": persistentVolumeClaimStrategy,
  "core.v1.Pod": podStrategy,
  "core.v1.PodTemplate": podTemplateStrategy,
  "core.v1.ReplicationController": replicationControllerStrategy,
  "core.v1.ResourceQuota": resourceQuotaStrategy,
  "core.v1.Secret": secretStrategy,
  "core.v1.Service": serviceStrategy,
  "core.v1.ServiceAccount": serviceAccountStrategy,
  "discovery.v1.EndpointSlice": endpointSliceStrategy,
  "events.v1.Event": groupedEventStrategy,
  "flowcontrol.v1.FlowSchema": flowSchemaStrategy,
  "flowcontrol.v1.PriorityLevelConfiguration": priorityLevelStrategy,
  "networking.v1.IPAddress": ipAddressStrategy,
  "networking.v1.Ingress": ingressStrategy,
  "networking.v1.IngressClass": ingressClassStrategy,
  "networking.v1.NetworkPolicy": networkPolicyStrategy,
  "networking.v1.ServiceCIDR": serviceCidrStrategy,
  "node.v1.RuntimeClass": runtimeClassStrategy,
  "policy.v1.PodDisruptionBudget": podDisruptionBudgetStrategy,
  "rbac.v1.ClusterRole": roleStrategy,
  "rbac.v1.ClusterRoleBinding": roleBindingStrategy,
  "rbac.v1.Role": roleStrategy,
  "rbac.v1.RoleBinding": roleBindingStrategy,
  "resource.v1.DeviceClass": deviceClassStrategy,
  "resource.v1.DeviceTaintRule": deviceTaintRuleStrategy,
  "resource.v1.ResourceClaim": resourceClaimStrategy,
  "resource.v1.ResourceClaimTemplate": resourceClaimTemplateStrategy,
  "resource.v1.ResourceSlice": resourceSliceStrategy,
  "scheduling.v1.PriorityClass": priorityClassStrategy,
  "storage.v1.CSIDriver": csiDriverStrategy,
  "storage.v1.CSINode": csiNodeStrategy,
  "storage.v1.CSIStorageCapacity": csiStorageCapacityStrategy,
  "storage.v1.StorageClass": storageClassStrategy,
  "storage.v1.VolumeAttachment": volumeAttachmentStrategy,
  "storage.v1.VolumeAttributesClass": volumeAttributesClassStrategy,
  "storagemigration.v1.StorageVersionMigration": storageVersionMigrationStrategy,
};
