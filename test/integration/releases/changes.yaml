# What Kubernetes 1.35, 1.36 and 1.37 changed for a user of the API server, the controllers, the scheduler, the kubelet or the
# proxy, and the older features that are on by default and not yet stable (`release: earlier`). README.md says how to read it.

built:
  - change: "exec, attach and port-forward over a WebSocket need the verb `create`"
    source: { release: "1.35", pulls: [134577], gate: AuthorizePodWebsocketUpgradeCreatePermission }
    test: [test/integration/releases/authorization.test.ts, "needs the verb create"]
  - change: "an image that was pulled with credentials is used only by pods that could pull it"
    source: { release: "1.35", pulls: [135228], gate: KubeletEnsureSecretPulledImages }
    test: [services/kubelet/src/pods/pull-records.test.ts, "a private image is used only by pods that could pull it"]
  - change: "a pod gets its node's zone and region as labels"
    source: { release: "1.35", pulls: [135158], gate: PodTopologyLabelsAdmission }
    test: [test/integration/releases/api-server.test.ts, "a pod gets the zone and region of its node"]
  - change: "a binding clears the pod's nominated node"
    source: { release: "1.35", pulls: [135103], gate: ClearingNominatedNodeNameAfterBinding }
    test: [services/apiserver/src/subresources.test.ts, "a binding ends the pod's nomination"]
  - change: "ReplicaSets and Deployments count their terminating pods"
    source: { release: "1.35", pulls: [133087], gate: DeploymentReplicaSetTerminatingReplicas }
    test:
      [libs/kubernetes/controllers/src/replicaset/replicaset.test.ts, "counts neither finished nor terminating pods"]
  - change: "an autoscaler has its own tolerance in each direction"
    source: { release: "1.35", pulls: [133128, 140107], gate: HPAConfigurableTolerance }
    test: [libs/kubernetes/controllers/src/autoscaling/autoscaling.test.ts, "has a tolerance of its own"]
  - change: "variables come from a file in a volume, with values in single quotes"
    source: { release: "1.35", pulls: [134414], gate: EnvFiles }
    test: [libs/node/pods/src/config/env-file.prop.test.ts, "values are literal"]
  - change: "Services prefer endpoints in the same zone or on the same node"
    source: { release: "1.35", pulls: [134457], gate: PreferSameTrafficDistribution }
    test: [test/parity/workloads/scenarios/traffic/service-pods.ts, "service pods: PreferSameNode"]
  - change: "`PreferClose` is deprecated, and a headless Service gets no warning for its default affinity"
    source: { release: "1.35", pulls: [134457, 134054] }
    test: [test/integration/releases/api-server.test.ts, "Services are warned about externalIPs and PreferClose"]
  - change: "a container has its own restart policy and rules"
    source: { release: "1.35", pulls: [134631], gate: ContainerRestartRules }
    test: [libs/node/pods/src/plan/plan-pod.test.ts, "an exit code that a rule names starts the container again"]
  - change: "`hostnameOverride`"
    source: { release: "1.35", pulls: [134729, 139116], gate: HostnameOverride }
    test: [libs/node/pods/src/config/pod-hostname.test.ts, "its hostnameOverride"]
  - change: "unused images are removed at a maximum age"
    source: { release: "1.35", pulls: [134736], gate: ImageMaximumGCAge }
    test: [services/kubelet/src/upkeep/upkeep.test.ts, "an image goes at its maximum age"]
  - change: "the message of an unschedulable pod does not name taints"
    source: { release: "1.35", pulls: [134740] }
    test: [libs/kubernetes/scheduling/src/schedule.test.ts, "taints and a cordon"]
  - change: "a kubelet's restart leaves the readiness of its pods as it was"
    source: { release: "1.35", pulls: [134746] }
    test: [services/kubelet/src/pods/pod-worker.test.ts, "a kubelet restart keeps probe results"]
  - change: "a CSI driver can get tokens in the secrets of its calls"
    source: { release: "1.35", pulls: [134826, 136596], gate: CSIServiceAccountTokenSecrets }
    test: [services/kubelet/src/csi/csi-volumes.test.ts, "tokens go to a driver that asks for them"]
  - change: "Events mark the start and the end of a resize"
    source: { release: "1.35", pulls: [134825] }
    test: [services/kubelet/src/pods/pod-worker.test.ts, "with an Event at the start and at the end"]
  - change: "a pod's status has `observedGeneration`"
    source: { release: "1.35", pulls: [134948], gate: PodObservedGenerationTracking }
    test: [test/parity/workloads/scenarios/pods/images.ts, "pod.status?.observedGeneration"]
  - change: "containers are resized in place"
    source: { release: "1.35", pulls: [134949], gate: InPlacePodVerticalScaling }
    test: [test/parity/workloads/scenarios/pods/resources.ts, "a container is resized in place, up and down"]
  - change: "a node sets the longest restart backoff"
    source: { release: "1.35", pulls: [135044], gate: KubeletCrashLoopBackOffMax }
    test: [services/kubelet/src/pods/pod-worker.test.ts, "a crashing container waits no longer than the node's maximum"]
  - change: "another controller can manage a Job"
    source: { release: "1.35", pulls: [135080], gate: JobManagedBy }
    test: [test/parity/workloads/scenarios/workloads/jobs.ts, "a Job that another controller manages gets no pods"]
  - change: "`supplementalGroupsPolicy`"
    source: { release: "1.35", pulls: [135088], gate: SupplementalGroupsPolicy }
    test: [services/kubelet/src/pods/pod-worker.test.ts, "Strict groups reach the runtime"]
  - change: "image volumes"
    source: { release: "1.35", pulls: [135195, 136711], gate: ImageVolume }
    test:
      [services/kubelet/src/volumes/disk-volumes.test.ts, "an image volume is handed to a runtime that can mount it"]
  - change: "invalid DeleteOptions get 400"
    source: { release: "1.35", pulls: [133358] }
    test: [test/integration/releases/api-server.test.ts, "an invalid body of a delete is the client's error"]
  - change: "a failed CEL rule of a custom resource shows the value"
    source: { release: "1.35", pulls: [132798] }
    test: [test/parity/api/testdata/fixtures/custom-resources.yaml, "quotes the value where 1.34 quotes its type"]
  - change: "devices of an incomplete pool are not allocated"
    source: { release: "1.35", pulls: [134189] }
    test: [test/integration/scheduler/devices.test.ts, "an incomplete pool"]
  - change: "the table of ServiceAccounts has no column of Secrets"
    source: { release: "1.35", pulls: [117160] }
    test: [test/integration/releases/api-server.test.ts, "tables have the columns of 1.37"]
  - change: "a watch that begins with the current objects takes more seats of priority and fairness"
    source: { release: "1.35", pulls: [134601] }
    test:
      [
        services/apiserver/src/fairness/width.test.ts,
        "a watch that begins with the current objects weighs as much as a list",
      ]
  - change: "a generated ResourceClaim does not block the deletion of its pod"
    source: { release: "1.35", pulls: [134956] }
    test: [test/integration/scheduler/devices.test.ts, "a generated claim does not block the deletion of its pod"]
  - change: "a CSIDriver's `preventPodSchedulingIfMissing`"
    source: { release: "1.35", pulls: [135012, 137343, 140612], gate: VolumeLimitScaling }
    test: [test/integration/scheduler/csi.test.ts, "a driver can keep pods off nodes that do not have it yet"]
  - change: "a MutatingAdmissionPolicy applies to an object with duplicate variables"
    source: { release: "1.35", pulls: [135560] }
    test: [test/integration/releases/api-server.test.ts, "a mutating policy applies to a pod with duplicate variables"]
  - change: "a quota counts a claim's devices under its class's extended resource"
    source: { release: "1.35", pulls: [134210, 135434] }
    test: [services/apiserver/src/effects.test.ts, "requests.deviceclass.resource.kubernetes.io/gpu"]
  - change: "constrained impersonation"
    source: { release: "1.36", pulls: [137609, 134803], gate: ConstrainedImpersonation }
    test: [test/integration/releases/authorization.test.ts, "needs a permission on the identity, one on the request"]
  - change: "the parts of a ResourceClaim's status need their own permissions"
    source: { release: "1.36", pulls: [134947], gate: DRAResourceClaimGranularStatusAuthorization }
    test: [test/integration/releases/authorization.test.ts, "takes a device's status only from its driver"]
  - change: "`nodes/pods` allows the kubelet's list of pods"
    source: { release: "1.36", pulls: [136116], gate: KubeletFineGrainedAuthz }
    test: [services/kubelet/src/api/access.test.ts, "nodes/pods lists the pods"]
  - change: "a resize beyond the node's allocatable resources is refused"
    source: { release: "1.36", pulls: [136043] }
    test: [test/integration/releases/api-server.test.ts, "a resize beyond the node's allocatable resources is refused"]
  - change: "the restart rule `RestartAllContainers`"
    source: { release: "1.36", pulls: [136681, 136963, 136966], gate: RestartAllContainersOnContainerExits }
    test: [services/kubelet/src/pods/pod-worker.test.ts, "a rule restarts all containers in their sandbox"]
  - change: "nodes declare features, and the scheduler keeps pods off nodes that lack one"
    source: { release: "1.36", pulls: [136042, 139763], gate: NodeDeclaredFeatures }
    test: [libs/kubernetes/scheduling/src/schedule.test.ts, "a feature that the node does not declare"]
  - change: "a running init container is resized in place"
    source: { release: "1.36", pulls: [137352, 140728], gate: InPlacePodVerticalScalingInitContainers }
    test: [services/kubelet/src/pods/pod-worker.test.ts, "a running init container is resized in place"]
  - change: "the group `*` in an audit policy"
    source: { release: "1.36", pulls: [135262] }
    test: [libs/apiserver/audit/src/audit.test.ts, "the group * stands for every API group"]
  - change: "a suspended Job's resources may change"
    source: { release: "1.36", pulls: [135965], gate: MutablePodResourcesForSuspendedJobs }
    test: [test/integration/releases/api-server.test.ts, "a suspended Job's resources and placement may change"]
  - change: "a suspended Job loses its start time, and its placement may change"
    source: { release: "1.36", pulls: [135965, 135104], gate: MutableSchedulingDirectivesForSuspendedJobs }
    test: [test/parity/workloads/scenarios/workloads/jobs.ts, "a suspended Job deletes its pods without counting them"]
  - change: "MutatingAdmissionPolicies"
    source: { release: "1.36", pulls: [136039], gate: MutatingAdmissionPolicy }
    test: [services/apiserver/src/admission/mutating-policies.test.ts, "a configuration is laid over the object"]
  - change: "a Service's name may begin with a digit"
    source: { release: "1.36", pulls: [136389, 139282], gate: RelaxedServiceNameValidation }
    test: [test/integration/releases/api-server.test.ts, "a Service's name may begin with a digit"]
  - change: "addresses with leading zeros and ambiguous CIDRs are rejected"
    source: { release: "1.36", pulls: [137053], gate: StrictIPCIDRValidation }
    test: [test/integration/releases/api-server.test.ts, "its addresses may not have leading zeros"]
  - change: "`externalIPs` gets a warning"
    source: { release: "1.36", pulls: [137293] }
    test: [test/integration/releases/api-server.test.ts, "Services are warned about externalIPs"]
  - change: "numbers of custom resources must be in the range of their format"
    source: { release: "1.36", pulls: [136582] }
    test: [test/parity/api/testdata/fixtures/custom-resources.yaml, "checks the range of a number's type and format"]
  - change: "claims share a device's capacity"
    source: { release: "1.36", pulls: [136611], gate: DRAConsumableCapacity }
    test: [test/integration/scheduler/devices.test.ts, "shares that fit"]
  - change: "devices share counters"
    source: { release: "1.36", pulls: [137350], gate: DRAPartitionableDevices }
    test: [test/integration/scheduler/devices.test.ts, "shared counters"]
  - change: "a request lists alternatives"
    source: { release: "1.36", pulls: [136924, 139110], gate: DRAPrioritizedList }
    test: [test/integration/scheduler/devices.test.ts, '"alternatives"']
  - change: "admin access to devices"
    source: { release: "1.36", pulls: [137373], gate: DRAAdminAccess }
    test: [test/integration/scheduler/devices.test.ts, "admin access"]
  - change: "device taints, tolerations and DeviceTaintRules"
    source: { release: "1.36", pulls: [137170, 138676], gate: DRADeviceTaints }
    test: [test/integration/scheduler/devices.test.ts, "a NoExecute rule evicts only the pod that has the device"]
  - change: "a DeviceTaintRule's new effect gets a new time"
    source: { release: "1.36", pulls: [137167] }
    test: [test/integration/releases/api-server.test.ts, "a DeviceTaintRule with a new effect gets a new time"]
  - change: "`hostUsers: false`"
    source: { release: "1.36", pulls: [136792], gate: UserNamespacesSupport }
    test:
      [
        services/kubelet/src/host/user-namespaces.test.ts,
        "the sandbox, the container and its mounts have the pod's mapping",
      ]
  - change: "`procMount: Unmasked`"
    source: { release: "1.36", pulls: [137454], gate: ProcMountType }
    test: [test/parity/workloads/scenarios/pods/security.ts, "procMount"]
  - change: "a migration removes the old stored versions of a CRD"
    source: { release: "1.36", pulls: [135297] }
    test: [test/integration/encryption/migration.test.ts, "which becomes the only stored one"]
  - change: "a PodCertificateRequest holds a PKCS #10 request"
    source: { release: "1.36", pulls: [136729] }
    test: [test/integration/certificates/pod-certificates.test.ts, "with a current certificate for the requested key"]
  - change: "tables show a node's architecture and the default IngressClass"
    source: { release: "1.36", pulls: [132402, 134422] }
    test: [test/integration/releases/api-server.test.ts, "tables have the columns of 1.37"]
  - change: "image volumes count in the score for image locality"
    source: { release: "1.36", pulls: [130231, 138951] }
    test: [libs/kubernetes/scheduling/src/schedule.test.ts, "a node that has the image of a volume is preferred"]
  - change: "an autoscaler with an object metric is updated through `autoscaling/v1`"
    source: { release: "1.36", pulls: [137856] }
    test:
      [test/integration/releases/api-server.test.ts, "an autoscaler with the average of an object's metric is updated"]
  - change: "an autoscaler's status and conditions have `observedGeneration`"
    source: { release: "1.37", pulls: [138228, 138653], gate: HPAGeneration }
    test:
      [
        libs/kubernetes/controllers/src/autoscaling/autoscaling.test.ts,
        "says which generation its status and each condition describe",
      ]
  - change: "an autoscaler scales to zero and back, with the condition `ScaledToZero`"
    source: { release: "1.37", pulls: [139648, 135118], gate: HPAScaleToZero }
    test: [libs/kubernetes/controllers/src/autoscaling/autoscaling.test.ts, "wakes a target that it scaled to zero"]
  - change: "a bound claim has the condition `Unused`"
    source: { release: "1.37", pulls: [139620, 140833], gate: PersistentVolumeClaimUnusedSinceTime }
    test: [libs/kubernetes/controllers/src/persistentvolume/protection.test.ts, "a bound claim is Unused"]
  - change: "a StatefulSet's `maxUnavailable`"
    source: { release: "1.37", pulls: [139466, 133153], gate: MaxUnavailableStatefulSet }
    test:
      [test/parity/workloads/scenarios/workloads/statefulsets.ts, "a StatefulSet updates maxUnavailable pods at a time"]
  - change: "a StatefulSet with `OnDelete` advances its current revision"
    source: { release: "1.37", pulls: [136833] }
    test:
      [
        test/parity/workloads/scenarios/workloads/statefulsets.ts,
        "a StatefulSet with OnDelete updates only deleted pods",
      ]
  - change: "ClusterTrustBundles, and their projection"
    source: { release: "1.37", pulls: [139437], gate: ClusterTrustBundle }
    test:
      [
        test/integration/certificates/pod-certificates.test.ts,
        "a signer's trust bundle is written only with the attest verb",
      ]
  - change: "pod certificates"
    source: { release: "1.37", pulls: [139579], gate: PodCertificateRequest }
    test:
      [test/integration/certificates/pod-certificates.test.ts, "a certificate is kept through a restart and a denial"]
  - change: "a node requests pod certificates only of signers that the pod mounts"
    source: { release: "1.37", pulls: [140006] }
    test:
      [
        services/apiserver/src/admission/node-restriction/node-restriction.test.ts,
        "a pod certificate is requested only for a pod of the node",
      ]
  - change: "StorageVersionMigrations"
    source: { release: "1.37", pulls: [138560], gate: StorageVersionMigrator }
    test: [test/integration/encryption/migration.test.ts, "a migration leaves no Secret under the old key"]
  - change: "token and access reviews skip webhooks"
    source: { release: "1.37", pulls: [140019], gate: ExcludeAdmissionWebhookVirtualResources }
    test: [test/integration/releases/api-server.test.ts, "reviews are not sent to webhooks"]
  - change: "`metrics.k8s.io/v1`"
    source: { release: "1.37", pulls: [139223] }
    test: [test/integration/releases/api-server.test.ts, "the Metrics API is served as v1 and v1beta1"]
  - change: "the table of CRDs shows their scope and versions"
    source: { release: "1.37", pulls: [131599] }
    test: [test/integration/releases/api-server.test.ts, "tables have the columns of 1.37"]
  - change: "`services/proxy` goes by EndpointSlices"
    source: { release: "1.37", pulls: [134860] }
    test: [services/apiserver/src/registry/core/pod/connect.test.ts, "a Service is reached at a ready endpoint"]
  - change: "an image volume needs a reference in a pod template too"
    source: { release: "1.37", pulls: [135989] }
    test: [test/integration/releases/api-server.test.ts, "an image volume needs a reference in a template too"]
  - change: "empty pod-level resources do not decide the QoS class"
    source: { release: "1.37", pulls: [137150] }
    test: [test/integration/releases/api-server.test.ts, "empty pod-level resources do not decide the QoS class"]
  - change: "two more sysctls are safe"
    source: { release: "1.37", pulls: [138389] }
    test: [libs/node/pods/src/config/sysctls.test.ts, "net.ipv4.tcp_notsent_lowat"]
  - change: "ResourceSlices are selected by `spec.pool.name`"
    source: { release: "1.37", pulls: [138456] }
    test: [test/integration/releases/api-server.test.ts, "ResourceSlices are selected by their pool's name"]
  - change: "a sidecar's limit of ephemeral storage is enforced"
    source: { release: "1.37", pulls: [138462] }
    test: [services/kubelet/src/upkeep/storage-limits.test.ts, '"a sidecar"']
  - change: "a container's status may report any unsigned 32-bit user"
    source: { release: "1.37", pulls: [138574] }
    test: [test/integration/releases/api-server.test.ts, "may report any unsigned 32-bit user"]
  - change: "drivers report the status of allocated devices"
    source: { release: "1.37", pulls: [137546], gate: DRAResourceClaimDeviceStatus }
    test: [test/integration/releases/authorization.test.ts, "takes a device's status only from its driver"]
  - change: "the condition `PodReadyToStartContainers`"
    source: { release: "1.37", pulls: [140488], gate: PodReadyToStartContainersCondition }
    test: [test/parity/workloads/scenarios/pods/phases.ts, "a finished pod releases its sandbox"]
  - change: "a terminating pod's readiness is still probed"
    source: { release: "1.37", pulls: [140882] }
    test: [test/parity/workloads/scenarios/pods/probes.ts, "a terminating pod is probed for readiness"]
  - change: "an autoscaler is reconciled as soon as its spec changes"
    source: { release: "1.37", pulls: [138294] }
    test:
      [libs/kubernetes/controllers/src/autoscaling/autoscaling.test.ts, "is reconciled at once when its spec changes"]
  - change: "the kubelet refuses a static pod that names a Secret or another object"
    source: { release: "1.37", pulls: [140226], gate: PreventStaticPodAPIReferences }
    test: [libs/node/pods/src/static-pod.test.ts, "a pod that refers to an API object is refused"]
  - change: "an update of a pod's status that omits the fields of claims keeps them"
    source: { release: "1.37", pulls: [139876] }
    test: [test/integration/releases/api-server.test.ts, "a status update that omits a pod's claims keeps them"]
  - change: "an object can be updated after its namespace is gone"
    source: { release: "1.37", pulls: [140661] }
    test: [test/integration/releases/api-server.test.ts, "an object can be updated after its namespace is gone"]
  - change: "a suspended Job's placement may change before it has the condition `Suspended`"
    source: { release: "1.37", pulls: [139287] }
    test: [test/integration/releases/api-server.test.ts, "a suspended Job's resources and placement may change"]
  - change: "a forbidden eviction names its cause"
    source: { release: "1.37", pulls: [138003] }
    test: [services/apiserver/src/effects.test.ts, "an eviction is forbidden, with a cause"]
  - change: "a binding's node name is validated"
    source: { release: "1.37", pulls: [136776] }
    test: [services/apiserver/src/effects.test.ts, "a binding to a malformed node name is rejected"]
  - change: "pods are stopped in order before their node shuts down"
    source: { release: earlier, gate: GracefulNodeShutdown }
    test: [services/kubelet/src/shutdown/node-shutdown.test.ts, "critical pods stop last"]
  - change: "a credential provider gets the pod's token"
    source: { release: earlier, gate: KubeletServiceAccountTokenForCredentialProviders }
    test: [services/kubelet/src/credential-providers/credential-providers.test.ts, "tokenAttributes"]
  - change: "a ReplicaSet deletes its cheapest pods first"
    source: { release: earlier, gate: PodDeletionCost }
    test: [test/parity/workloads/scenarios/workloads/replicasets.ts, "then by deletion cost"]
  - change: "requests and limits for a whole pod"
    source: { release: earlier, gate: PodLevelResources }
    test: [test/parity/workloads/scenarios/pods/resources.ts, "pod-level limits hold for the pod"]
  - change: "the kubelet renews its serving certificate"
    source: { release: earlier, gate: RotateKubeletServerCertificate }
    test: [services/kubelet/src/certificates/certificates.test.ts, "a certificate is renewed between 70 and 90 percent"]
  - change: "a node gets tokens only for the audiences that a pod uses"
    source: { release: earlier, gate: ServiceAccountNodeAudienceRestriction }
    test:
      [
        services/apiserver/src/admission/node-restriction/node-restriction.test.ts,
        "is issued for the audiences %j that the pod uses",
      ]
  - change: "a watch can begin with the current objects"
    source: { release: earlier, gate: WatchList }
    test: [services/apiserver/src/api.test.ts, "sendInitialEvents"]
  - change: "a token request's UID must be that of its service account"
    source: { release: earlier, gate: TokenRequestServiceAccountUIDValidation }
    test:
      [
        test/integration/releases/api-server.test.ts,
        "a token request for an earlier service account of the name is refused",
      ]
  - change: "`--min-compatibility-version` from 1.34 to 1.36"
    source: { release: "1.35", pulls: [133980] }
    test: [test/integration/releases/api-operation.test.ts, "/version has the --min-compatibility-version"]
  - change: "the admission plugin NodeDeclaredFeatureValidator, which refuses a resize that the pod's kubelet does not declare"
    source: { release: "1.36", pulls: [136042] }
    test:
      [
        test/integration/releases/api-objects.test.ts,
        "a resize of pod-level resources needs a kubelet that declares it",
      ]
  - change: "an external signer of service account tokens"
    source: { release: "1.36", pulls: [136118], gate: ExternalServiceAccountTokenSigner }
    test: [test/integration/releases/external-signer.test.ts, "an external signer signs tokens"]
  - change: "`/statusz` and `/flagz`"
    source: { release: "1.36", pulls: [137384, 137386, 137173, 137174], gate: ComponentStatusz }
    test:
      [
        test/integration/releases/api-operation.test.ts,
        "the API server shows /flagz and /statusz to those who are authorized",
      ]
  - change: "`/configz`"
    source: { release: "1.36", pulls: [136044] }
    test: [libs/platform/process/src/z-pages.test.ts, "only a component with a configuration has /configz"]
  - change: "an audit log size of 0 turns rotation off (unlike upstream, rotated logs stay unlimited by default)"
    source: { release: "1.36", pulls: [136478] }
    test: [test/integration/releases/api-operation.test.ts, "rotated audit logs are kept by default"]
  - change: "the API server's `--tls-curve-preferences`"
    source: { release: "1.36", pulls: [137115] }
    test: [test/integration/releases/api-connections.test.ts, "--tls-curve-preferences limits the key exchange"]
  - change: "`tlsServerName` of an egress selector"
    source: { release: "1.36", pulls: [136640] }
    test: [test/integration/releases/api-connections.test.ts, "whose certificate can have another name"]
  - change: "audit annotations with the latency of slow requests"
    source: { release: "1.36", pulls: [135685, 137523] }
    test:
      [test/integration/releases/api-operation.test.ts, "the audit event of a slow request says where its time went"]
  - change: "webhooks and policies are loaded from files"
    source: { release: "1.37", pulls: [140559, 137346], gate: ManifestBasedAdmissionControlConfig }
    test: [test/integration/releases/admission-manifests.test.ts, "a policy from a file denies requests"]
  - change: "`ignoreStoreReadErrorWithClusterBreakingPotential` deletes an object that cannot be read"
    source: { release: "1.37", pulls: [140785, 134037], gate: AllowUnsafeMalformedObjectDeletion }
    test: [test/integration/releases/api-objects.test.ts, "an unsafe deletion removes only what cannot be read"]
  - change: "a watch that begins with the current objects is compressed"
    source: { release: "1.37", pulls: [139308, 140140], gate: WatchListCompression }
    test:
      [test/integration/releases/api-operation.test.ts, "a watch that begins with the current objects is compressed"]
  - change: "only the effective default StorageClass is marked in its table"
    source: { release: "1.37", pulls: [135964] }
    test: [test/integration/releases/api-objects.test.ts, "a table marks only the default StorageClass that claims get"]
  - change: "an update may keep `CAP_SYS_ADMIN` together with `allowPrivilegeEscalation: false`"
    source: { release: "1.37", pulls: [138834] }
    test: [test/integration/releases/api-objects.test.ts, "an update may keep CAP_SYS_ADMIN"]
  - change: "the API server's metrics of impersonation, of JWT issuers' keys and of received storage events"
    source: { release: "1.37" }
    test:
      [
        test/integration/releases/api-operation.test.ts,
        "metrics count impersonation and the changes that the cache receives",
      ]
  - change: "the kubelet's metrics of ended containers, pending resizes, pod-level resources, image verification, memory QoS and the Pods API"
    source: { release: "1.37" }
    test: [services/kubelet/src/metrics/pod-metrics.test.ts, "each run of a container is counted once when it ends"]
  - change: "metrics of the scheduler and the controllers about claims, binding conditions, queues, stale caches, StatefulSets, autoscalers, routes and informers' revisions"
    source: { release: "1.37" }
    test: [test/integration/releases/controllers.test.ts, "have upstream's metrics"]
  - change: "each API server holds a Lease in `kube-system`"
    source: { release: earlier, gate: APIServerIdentity }
    test: [test/integration/releases/api-operation.test.ts, "each API server holds a Lease"]
  - change: "a client certificate gives its user's UID"
    source: { release: earlier, gate: AllowParsingUserUIDFromCertAuth }
    test: [test/integration/releases/api-connections.test.ts, "a client certificate gives its user's UID"]
  - change: "`storageVersionHash` in discovery"
    source: { release: earlier, gate: StorageVersionHash }
    test: [test/integration/releases/api-objects.test.ts, "discovery has upstream's storage version hashes"]
  - change: "an egress selector for the requests to a JWT issuer"
    source: { release: earlier, gate: StructuredAuthenticationConfigurationEgressSelector }
    test:
      [
        test/integration/releases/api-connections.test.ts,
        "the keys of a JWT issuer are fetched through its egress selection",
      ]
  - change: "a custom resource with a status subresource and no status in its schema"
    source: { release: "1.35", pulls: [133721] }
    test: [test/integration/releases/api-objects.test.ts, "a status subresource and no status in its schema"]
  - change: "field ownership in server-side apply of a status, and of empty lists and maps"
    source: { release: "1.36", pulls: [137689, 137715, 135391, 140294, 140654] }
    test: [test/integration/releases/api-objects.test.ts, "server-side apply owns only what it writes"]
  - change: "the audit annotation of policies has the failures of all bindings"
    source: { release: "1.37", pulls: [140001] }
    test:
      [
        test/integration/releases/api-objects.test.ts,
        "the audit annotation of policies has the failures of all bindings",
      ]
  - change: "equality and concatenation of set and map lists in CEL, and the estimated cost of names"
    source: { release: "1.37", pulls: [140293, 139573] }
    test: [test/integration/releases/api-objects.test.ts, "CEL compares and joins set and map lists by their keys"]
  - change: "calls of a webhook are spread over its Service's endpoints"
    source: { release: "1.37", pulls: [139237], gate: WebhookRoundTripLoadBalancing }
    test:
      [test/integration/releases/api-operation.test.ts, "calls of a webhook are spread over its Service's endpoints"]
  - change: "`matchLabelKeys` of a topology spread constraint are merged into its selector"
    source: { release: earlier, gate: MatchLabelKeysInPodTopologySpread }
    test: [test/integration/releases/api-objects.test.ts, "matchLabelKeys of a spread constraint are merged"]
  - change: "the scheduler spreads pods by `matchLabelKeys`"
    source: { release: earlier, gate: MatchLabelKeysInPodTopologySpread }
    test: [test/integration/releases/scheduling.test.ts, "matchLabelKeys spreads a pod"]
  - change: "HTTP/2 connections of unauthenticated clients are closed"
    source: { release: earlier, gate: UnauthenticatedHTTP2DOSMitigation }
    test:
      [test/integration/releases/api-connections.test.ts, "HTTP/2 connections of unauthenticated clients are closed"]
  - change: "the Events `Created` and `Started` leave out the name of the container"
    source: { release: "1.35", pulls: [134043] }
    test: [services/kubelet/src/pods/pod-worker.test.ts, "the Events Created and Started do not name the container"]
  - change: "the Event `FreeDiskSpaceFailed`"
    source: { release: "1.35", pulls: [132578] }
    test: [services/kubelet/src/upkeep/upkeep.test.ts, "FreeDiskSpaceFailed says that removing images was not enough"]
  - change: "`failCgroupV1` makes the kubelet refuse cgroup v1; here it is false by default, so that running nodes still start"
    source: { release: "1.35", pulls: [134298] }
    test: [services/kubelet/src/host/prepare-host.test.ts, "--fail-cgroupv1"]
  - change: "the kubelet's `userNamespaces.idsPerPod`"
    source: { release: "1.35", pulls: [133373] }
    test: [services/kubelet/src/host/user-namespaces.test.ts, "idsPerPod sets the length of new ranges"]
  - change: "the CPU manager's static policy, with `strict-cpu-reservation` and `full-pcpus-only`"
    source: { release: "1.35", pulls: [134388, 134614] }
    test:
      [
        services/kubelet/src/cpus/cpu-manager.test.ts,
        "strict-cpu-reservation keeps all containers off the reserved CPUs",
      ]
  - change: "the image verification policies `AlwaysVerify` and `NeverVerifyAllowlistedImages`"
    source: { release: "1.35", pulls: [135228] }
    test: [services/kubelet/src/pods/pull-records.test.ts, "the policy says whether a preloaded image needs a pull"]
  - change: "pod-level resources are resized in place"
    source: { release: "1.36", pulls: [137684, 132919], gate: InPlacePodLevelResourcesVerticalScaling }
    test: [services/kubelet/src/pods/pod-resize.test.ts, "pod-level resources are resized in place"]
  - change: "queries of a node's system logs through the kubelet"
    source: { release: "1.36", pulls: [137544], gate: NodeLogQuery }
    test: [services/kubelet/src/api/node-logs.test.ts, "a query reads a file or the journal"]
  - change: "pressure stall information in the kubelet's statistics"
    source: { release: "1.36", pulls: [136548], gate: KubeletPSI }
    test:
      [
        services/kubelet/src/metrics/pod-details.test.ts,
        "pressure stall information is reported for the node, pods and containers",
      ]
  - change: "`memory.min`, `memory.low` and `memory.high` follow a pod's requests"
    source: { release: "1.37", pulls: [140007, 137719], gate: MemoryQoS }
    test: [services/kubelet/src/cgroups/node-cgroups.test.ts, "memory QoS protects requests by class"]
  - change: "the kubelet runs in a user namespace"
    source: { release: "1.37", pulls: [134639], gate: KubeletInUserNamespace }
    test: [services/kubelet/src/host/prepare-host.test.ts, "a kubelet in a user namespace knows that"]
  - change: "the kubelet's gRPC service for its pods"
    source: { release: "1.37", pulls: [140286, 134627], gate: PodsAPI }
    test: [services/kubelet/src/api/pods-api.test.ts, "pods are listed, read and watched"]
  - change: "`PodReadyToStartContainers` says why it is false"
    source: { release: "1.37", pulls: [135300] }
    test: [services/kubelet/src/pods/pod-worker.test.ts, "and says why it is false"]
  - change: "`FailedToRetrieveImagePullSecret` is reported only after a pull has failed"
    source: { release: "1.37", pulls: [138432] }
    test: [services/kubelet/src/pods/pull-records.test.ts, "a missing pull Secret is reported only if the pull fails"]
  - change: "the kubelet's `eventRecordQPS`"
    source: { release: "1.37", pulls: [117119] }
    test: [services/kubelet/src/config.test.ts, "eventRecordQPS 0 is no limit"]
  - change: "the kubelet's API for checkpoints of containers"
    source: { release: earlier, gate: ContainerCheckpoint }
    test: [services/kubelet/src/api/checkpoint.test.ts, "a running container is checkpointed"]
  - change: "a separate file system for the writable layers of containers"
    source: { release: earlier, gate: KubeletSeparateDiskGC }
    test: [services/kubelet/src/upkeep/upkeep.test.ts, "a full file system of writable layers evicts a pod"]
  - change: "a node's volume limit is read from its CSI driver periodically"
    source: { release: "1.35", pulls: [134647, 136230], gate: MutableCSINodeAllocatableCount }
    test: [services/kubelet/src/csi/csi-volumes.test.ts, "the node's volume limit follows its driver"]
  - change: "a pod names one claim in several volumes"
    source: { release: "1.35", pulls: [122140] }
    test: [services/kubelet/src/csi/csi-volumes.test.ts, "a pod names one claim in several volumes"]
  - change: "`Get` and the devices of claims in the kubelet's pod resources service"
    source: { release: "1.36", pulls: [136728], gate: KubeletPodResourcesGet }
    test: [services/kubelet/src/dra/claim-manager.test.ts, "Get of the pod resources service has the devices of claims"]
  - change: "the kubelet reloads its client CA and its serving certificate"
    source: { release: "1.36", pulls: [136762, 133654], gate: ReloadKubeletClientCAFile }
    test:
      [
        services/kubelet/src/certificates/credentials.test.ts,
        "the kubelet reloads its client CA and its serving certificate",
      ]
  - change: "`PodReadyToStartContainers` is set before images are pulled"
    source: { release: "1.36", pulls: [134660] }
    test: [services/kubelet/src/pods/pod-worker.test.ts, "PodReadyToStartContainers is true before the image is there"]
  - change: "a hook ends when its pod's grace period does"
    source: { release: "1.36", pulls: [136598] }
    test: [services/kubelet/src/pods/pod-worker.test.ts, "hook does not outlast its pod's grace period"]
  - change: "a Node's `kubeProxyVersion` is empty"
    source: { release: "1.36", pulls: [136673], gate: DisableNodeKubeProxyVersion }
    test: [services/kubelet/src/node/node-object.test.ts, "kubeProxyVersion is emptied"]
  - change: "a container recovers from a stale `subPath` mount"
    source: { release: "1.37", pulls: [138856, 139275] }
    test: [services/kubelet/src/volumes/disk-volumes.test.ts, "replaces a stale subPath mount"]
  - change: "nodes score higher for an earlier alternative of `firstAvailable`"
    source: { release: "1.35", pulls: [134711] }
    test: [test/integration/scheduler/devices.test.ts, "satisfies an earlier alternative"]
  - change: "a DeviceTaintRule's condition `EvictionInProgress`"
    source: { release: "1.35", pulls: [134152] }
    test: [test/integration/scheduler/devices.test.ts, "reports EvictionInProgress until they are done"]
  - change: "the scheduler sets `nominatedNodeName` while a pod waits for its volumes or devices"
    source: { release: "1.35", pulls: [135103, 135007], gate: NominatedNodeNameForExpectation }
    test: [test/integration/scheduler/waiting.test.ts, "pods are nominated while their volume is provisioned"]
  - change: "pods get the devices of a DeviceClass through an extended resource"
    source: { release: "1.36", pulls: [135048, 138488, 133363, 134058, 134882], gate: DRAExtendedResource }
    test: [test/integration/scheduler/extended-resources.test.ts, "gets a claim"]
  - change: "a pod is bound once its devices are ready"
    source: { release: "1.36", pulls: [137795, 134905], gate: DRADeviceBindingConditions }
    test: [test/integration/scheduler/waiting.test.ts, "once all binding conditions are true"]
  - change: "the score for balanced resources compares a node with and without the pod"
    source: { release: "1.36", pulls: [135573] }
    test: [test/integration/releases/scheduling.test.ts, "the change that the pod makes"]
  - change: "flags for the number of workers of the claim, node and disruption controllers"
    source: { release: "1.36", pulls: [134701, 136716, 140014] }
    test: [test/integration/releases/controllers.test.ts, "--concurrent-disruption-syncs"]
  - change: "a StorageVersionMigration's condition counts the objects that are done"
    source: { release: "1.37", pulls: [138875] }
    test: [test/integration/encryption/migration.test.ts, "says how many objects are done"]
  - change: "a preempting pod's condition names the node and the number of victims"
    source: { release: "1.37", pulls: [140180] }
    test: [test/integration/scheduler/waiting.test.ts, "names the node and the number of victims"]
  - change: "a node's Lease is read from the API server again before the node is marked unhealthy"
    source: { release: "1.37", pulls: [138698] }
    test: [test/integration/releases/controllers.test.ts, "although the controller's view lags"]
  - change: "Events about nodes name the node's API version and UID"
    source: { release: "1.35", pulls: [134545, 139921] }
    test: [test/integration/releases/controllers.test.ts, "Events about nodes name the node's API version and UID"]
  - change: "VolumeAttributesClasses"
    source: { release: "1.36", pulls: [134556], gate: VolumeAttributesClass }
    test: [libs/kubernetes/controllers/src/persistentvolume/attributes-class-protection.test.ts, "vac-protection"]
  - change: "VolumeAttachments are removed when their driver stops requiring them"
    source: { release: "1.36", pulls: [129664] }
    test: [libs/kubernetes/controllers/src/attachdetach/attachdetach.test.ts, "when its driver stops requiring one"]
  - change: "a ResourceClaim's reservations for others than pods are left alone"
    source: { release: "1.36", pulls: [136450] }
    test: [test/integration/scheduler/devices.test.ts, "a reservation that is not a pod's stays"]
  - change: "controllers wait until their cache has their own writes"
    source: { release: "1.36", pulls: [134937, 137210, 137212, 137254, 139025] }
    test: [test/integration/releases/controllers.test.ts, "waits until its cache has its own writes"]
  - change: "the configuration in a claim's allocation has no duplicates, and omits `requests` if it is for all"
    source: { release: "1.37", pulls: [139731, 139732] }
    test: [test/integration/scheduler/devices.test.ts, "has each configuration once"]
  - change: "fractional, extreme and exhausted amounts of a device's capacity"
    source: { release: "1.37", pulls: [140161, 140442, 140666, 139698, 140769, 140600] }
    test: [test/integration/scheduler/devices.test.ts, "fractional shares that are rounded up"]
  - change: "a UDP flow ends when its Service loses the last endpoint"
    source: { release: "1.37", pulls: [139629] }
    test: [services/kube-proxy/src/conntrack-cleaner.test.ts, "when its Service loses the last endpoint"]
  - change: "the proxy follows a change of its Node's addresses"
    source: { release: "1.37", pulls: [138183] }
    test: [services/kube-proxy/src/rule-loop.test.ts, "when its Node's address changes"]

missing:
  - change: "a container starts with a variable from a Secret that is not UTF-8"
    source: { release: "1.37", pulls: [139168] }
    because: "the runtime would turn each invalid byte into U+FFFD, so the container waits with `CreateContainerConfigError` instead"
  - change: "CEL's `includes()` in new expressions, with `--min-compatibility-version=1.37`"
    source: { release: "1.35", pulls: [133980] }
    because: "it is off by default. That value of the flag gets a warning that names the function"
  - change: "with `--peer-ca-file`, API servers of different versions forward requests to each other"
    source: { release: "1.36", pulls: [137172, 133648], gate: UnknownVersionInteroperabilityProxy }
    because: "it is off without that flag, which gets a warning. It needs authentication by a front proxy's headers, which is not implemented"
  - change: "the API server's alpha metrics `apiserver_storage_list_*`, `apiserver_watch_events_dispatch_duration_seconds`, `apiserver_watch_cache_initialization_duration_seconds`, `apiserver_peer_*`, `etcd_bookmark_total`, and those of informers"
    source: { release: "1.37" }
    because: "the dispatch histogram costs time for every event and watcher, and the others describe parts of upstream's cache, informers and peer proxy"
  - change: "the metrics `scheduler_queue_incoming_entities_total`, `scheduler_preemption_…` and `volume_operation_errors_total`"
    source: { release: "1.37" }
    because: "they are among upstream's metrics that are not implemented"
  - change: "the kubelet's metrics of image volumes, pod certificates, device operations and dropped events of the Pods API, and `volume_operation_total_seconds`"
    source: { release: "1.37" }
    because: "they are among upstream's metrics that are not implemented"
  - change: "the memory and topology managers, and the CPU manager's other options"
    source: { release: "1.35", pulls: [134388, 134614] }
    because: "they align by NUMA node or cache, which is not implemented"
  - change: "the health of devices in a pod's status"
    source: { release: "1.36", pulls: [135147, 134875, 139477], gate: ResourceHealthStatus }
    because: "device health is not implemented"
  - change: "volumes are mounted with an SELinux context"
    source: { release: "1.36", pulls: [136912, 139956], gate: SELinuxMount }
    because: "SELinux mount contexts are not implemented"

untested: []

notApplicable:
  - change: "`--requestheader-allowed-names` is required if the two client CAs overlap"
    source: { release: "1.35", pulls: [131411] }
    because: "a front proxy's headers authenticate no one here"
  - change: "the kubelet's `--pod-infra-container-image` is removed"
    source: { release: "1.35", pulls: [133779] }
    because: "the kubelet never had the flag"
  - change: "changes to kube-proxy's modes `ipvs`, `iptables` and `nftables`"
    source: { release: "1.35", pulls: [134539, 139397, 139957, 134024, 135631, 137536, 138427, 140723] }
    because: "the proxy has its own rules"
  - change: "changes for Windows nodes"
    source: { release: "1.35", pulls: [135146, 136241, 138000, 138367, 139503, 139684] }
    because: "Windows nodes are not supported"
  - change: "batching, parallel steps and queueing hints inside upstream's scheduler"
    source: { release: "1.35", pulls: [135231, 135059, 135903, 135393, 138198], gate: OpportunisticBatching }
    because: "they change its speed, not its decisions"
  - change: "no rollout of StatefulSets after an upgrade from 1.33"
    source: { release: "1.35", pulls: [135017], gate: StatefulSetSemanticRevisionComparison }
    because: "it repairs a change of upstream's own encoding"
  - change: "feature gates are locked, removed or depend on each other"
    source: { release: "1.35", pulls: [133697, 132157, 133720, 133742, 134994, 138907, 139217, 137755, 135335, 135336] }
    because: "an unknown or locked gate gets a warning"
  - change: "alpha versions of VolumeAttributesClass, StorageVersionMigration and WebhookAdmissionConfiguration are removed"
    source: { release: "1.35", pulls: [134625, 134784, 137379] }
    because: "they were never served"
  - change: "gang scheduling, numeric tolerations, EvictionRequests and other new features"
    source: { release: "1.35", pulls: [134564, 134722, 136976, 140184, 134665, 134339, 137187, 137050, 137028, 140194] }
    because: "they are off by default in 1.37"
  - change: "the volume plugins Portworx and `gitRepo` are removed"
    source: { release: "1.36", pulls: [135322, 136400] }
    because: "neither was implemented"
  - change: "the kubelet, not the API server, translates WebSocket streams"
    source: { release: "1.36", pulls: [136256], gate: ExtendWebSocketsToKubelet }
    because: "clients see no difference"
  - change: "how upstream's watch cache is filled"
    source: { release: "1.36", pulls: [135777, 139452, 136915, 140085, 139679], gate: EtcdRangeStream }
    because: "the cache follows the event log"
  - change: "when upstream's kubelet lists containers"
    source: { release: "1.36", pulls: [137362, 140805, 139262], gate: PLEGOnDemandRelist }
    because: "the kubelet follows the runtime's events"
  - change: "flags and metrics of the embedded cAdvisor are removed"
    source: { release: "1.37", pulls: [139870, 134981] }
    because: "the kubelet does not embed it"
  - change: "the controller manager's `--concurrent-service-syncs` is removed"
    source: { release: "1.37", pulls: [138002] }
    because: "it had no effect"
  - change: "huge pages do not count as available memory for eviction"
    source: { release: "1.37", pulls: [138127], gate: HugepageAwareEviction }
    because: "available memory is the kernel's `MemAvailable`, which never includes them"
  - change: "the metrics `informer_queued_items`, `informer_processing_latency_seconds`, `scheduler_batch_…` and those about pod groups"
    source: { release: "1.37" }
    because: "informers here have no queue, and the scheduler has no batches or pod groups"
  - change: "derived attributes in a claim's constraints"
    source: { release: "1.37", pulls: [140029] }
    because: "the gate DRADerivedAttributes is alpha, and off by default in 1.37"
