// --feature-gates. A few gates can be turned off. Turning off any other feature of this server is an error, since that is
// how operators close what they do not trust. A gate that only upstream has gets a warning, unless it looks mistyped.
import { mistypedName } from "@keelson/base";

/** Features that this server always has. */
const implementedGates: ReadonlySet<string> = new Set([
  "AllowParsingUserUIDFromCertAuth",
  "AnonymousAuthConfigurableEndpoints",
  "AnyVolumeDataSource",
  "CRDValidationRatcheting",
  "CSIServiceAccountTokenSecrets",
  "ClearingNominatedNodeNameAfterBinding",
  "ClusterTrustBundleProjection",
  "ComponentFlagz",
  "ComponentStatusz",
  "ConstrainedImpersonation",
  "ContainerCheckpoint",
  "ContainerRestartRules",
  "CrossNamespaceVolumeDataSource",
  "CustomResourceFieldSelectors",
  "DRAAdminAccess",
  "DRAConsumableCapacity",
  "DRADeviceBindingConditions",
  "DRADeviceTaints",
  "DRAExtendedResource",
  "DRAPartitionableDevices",
  "DRAPrioritizedList",
  "DRAResourceClaimDeviceStatus",
  "DeploymentReplicaSetTerminatingReplicas",
  "DisableNodeKubeProxyVersion",
  "DynamicResourceAllocation",
  "EnvFiles",
  "ExcludeAdmissionWebhookVirtualResources",
  "ExternalServiceAccountTokenSigner",
  "GracefulNodeShutdown",
  "HPAConfigurableTolerance",
  "HPAGeneration",
  "HPAScaleToZero",
  "HostnameOverride",
  "ImageMaximumGCAge",
  "ImageVolume",
  "InPlacePodLevelResourcesVerticalScaling",
  "InPlacePodVerticalScaling",
  "InPlacePodVerticalScalingInitContainers",
  "JobBackoffLimitPerIndex",
  "JobManagedBy",
  "JobPodReplacementPolicy",
  "JobSuccessPolicy",
  "KubeletCrashLoopBackOffMax",
  "KubeletEnsureSecretPulledImages",
  "KubeletFineGrainedAuthz",
  "KubeletInUserNamespace",
  "KubeletPSI",
  "KubeletPodResourcesGet",
  "KubeletSeparateDiskGC",
  "KubeletServiceAccountTokenForCredentialProviders",
  "ManifestBasedAdmissionControlConfig",
  "MatchLabelKeysInPodTopologySpread",
  "MaxUnavailableStatefulSet",
  "MemoryQoS",
  "MultiCIDRServiceAllocator",
  "MutableCSINodeAllocatableCount",
  "MutablePodResourcesForSuspendedJobs",
  "MutableSchedulingDirectivesForSuspendedJobs",
  "NodeDeclaredFeatures",
  "NodeLogQuery",
  "NominatedNodeNameForExpectation",
  "PersistentVolumeClaimUnusedSinceTime",
  "PodDeletionCost",
  "PodIndexLabel",
  "PodLevelResources",
  "PodObservedGenerationTracking",
  "PodReadyToStartContainersCondition",
  "PodSchedulingReadiness",
  "PodsAPI",
  "PreferSameTrafficDistribution",
  "PreventStaticPodAPIReferences",
  "ProcMountType",
  "RelaxedServiceNameValidation",
  "ReloadKubeletClientCAFile",
  "RestartAllContainersOnContainerExits",
  "RotateKubeletServerCertificate",
  "ServiceAccountNodeAudienceRestriction",
  "SidecarContainers",
  "StaleControllerConsistencyDaemonSet",
  "StaleControllerConsistencyHPA",
  "StaleControllerConsistencyJob",
  "StaleControllerConsistencyReplicaSet",
  "StaleControllerConsistencyStatefulSet",
  "StatefulSetAutoDeletePVC",
  "StorageVersionHash",
  "StrictIPCIDRValidation",
  "StructuredAuthenticationConfiguration",
  "StructuredAuthenticationConfigurationEgressSelector",
  "StructuredAuthorizationConfiguration",
  "SupplementalGroupsPolicy",
  "TokenRequestServiceAccountUIDValidation",
  "UserNamespacesSupport",
  "VolumeAttributesClass",
  "VolumeLimitScaling",
  "WebhookRoundTripLoadBalancing",
]);

/** The gates that are on and can be turned off, with the resources that go with each. */
const switchableGates: ReadonlyMap<string, readonly string[]> = new Map([
  ["APIResponseCompression", []],
  ["APIServerIdentity", []],
  ["AllowUnsafeMalformedObjectDeletion", []],
  ["AuthorizePodWebsocketUpgradeCreatePermission", []],
  ["ClusterTrustBundle", ["clustertrustbundles"]],
  ["DRAResourceClaimGranularStatusAuthorization", []],
  ["MutatingAdmissionPolicy", ["mutatingadmissionpolicies", "mutatingadmissionpolicybindings"]],
  ["PodCertificateRequest", ["podcertificaterequests"]],
  ["PodTopologyLabelsAdmission", []],
  ["StorageVersionMigrator", ["storageversionmigrations"]],
  ["UnauthenticatedHTTP2DOSMitigation", []],
  ["WatchList", []],
  ["WatchListCompression", []],
]);

type Findings = { readonly problems: string[]; readonly warnings: string[] };

/** Returns the gates that are turned off. The last entry for a gate counts. */
export function parseFeatureGates(entries: readonly string[], { problems, warnings }: Findings): ReadonlySet<string> {
  const settings = new Map<string, boolean>();
  for (const entry of entries) {
    const [, name, value = ""] = /^(?:kube:|:)?\s*(\w+)\s*=\s*(true|false|t|f|1|0)$/i.exec(entry.trim()) ?? [];
    if (name === undefined) problems.push(`--feature-gates: ${JSON.stringify(entry)} is not NAME=true or NAME=false`);
    else settings.set(name, /^[t1]/i.test(value));
  }
  const disabled = new Set<string>();
  for (const [name, isOn] of settings) {
    const noEffect = `--feature-gates: ${name}=${isOn} has no effect`;
    const meant = mistypedName(name, [...switchableGates.keys(), ...implementedGates]);
    if (switchableGates.has(name)) {
      if (!isOn) disabled.add(name);
    } else if (implementedGates.has(name)) {
      if (!isOn) problems.push(`${noEffect}: the feature is always on`);
    } else if (name === "AllBeta" && !isOn) problems.push(`${noEffect}: most beta features are always on`);
    else if (meant === undefined) warnings.push(`${noEffect}: this server has no such gate`);
    else problems.push(`${noEffect}: this server has no such gate (did you mean ${meant}?)`);
  }
  return disabled;
}

/** The built-in resources that are not served without these gates. */
export function resourcesBehind(gates: ReadonlySet<string>): readonly string[] {
  return [...gates].flatMap((gate) => switchableGates.get(gate) ?? []);
}
