// The list of controllers, and the resources that the namespace controller and the garbage collector cover.
import { resourceId, resources, type ControllerSpec, type Sha256Hex, type ResourceType } from "@keelson/api";
import {
  addOnCleaner,
  type ApprovingOptions,
  attachDetachController,
  attributesClassProtectionController,
  type AutoscalerOptions,
  bootstrapSigner,
  certificateApprover,
  certificateRequestCleaner,
  certificateSigner,
  claimProtectionController,
  cronJobController,
  daemonSetController,
  type DefaultFailover,
  deploymentController,
  deviceTaintEvictionController,
  disruptionController,
  endpointsController,
  endpointSliceController,
  endpointSliceMirroringController,
  ephemeralVolumeController,
  garbageCollector,
  type HmacSha256,
  horizontalPodAutoscaler,
  jobController,
  leaseReleaseController,
  loadBalancerController,
  type LoadBalancerOptions,
  localPathProvisioner,
  lostNodeEvictionController,
  namespaceController,
  nodeFenceController,
  nodeIpamController,
  type NodeIpamOptions,
  nodeLifecycleController,
  type NodeLifecycleOptions,
  nodeLossController,
  persistentVolumeBinder,
  podCertificateRequestCleaner,
  podFailoverController,
  podGarbageCollector,
  replicaSetController,
  replicationController,
  resourceClaimController,
  roleAggregationController,
  rootCaPublisher,
  serviceAccountController,
  serviceCidrController,
  servingApprover,
  type SigningOptions,
  statefulSetController,
  taintEvictionController,
  taintEvictionWithTimeout,
  tokenCleaner,
  trustBundlePublisher,
  ttlAfterFinishedController,
  volumeProtectionController,
} from "@keelson/controllers";
import { migratorName } from "./storage-version-migrator.ts";

export type ControllerSettings = {
  readonly nodes: NodeLifecycleOptions;
  /** PEM. */
  readonly rootCa: string | (() => string);
  readonly signing: SigningOptions;
  readonly mayAsk: ApprovingOptions["mayAsk"];
  readonly autoscaling: AutoscalerOptions;
  readonly loadBalancer: LoadBalancerOptions;
  readonly disabledAddOns: readonly string[];
  readonly podEvictionTimeoutMs?: number;
  readonly evictsFromLostNodes?: boolean;
  readonly defaultFailover?: DefaultFailover;
  /** Undefined if this process does not allocate pod CIDRs. */
  readonly nodeIpam: NodeIpamOptions | undefined;
  /** If undefined, the bootstrap signer does not run. */
  readonly hmacSha256: HmacSha256 | undefined;
  /** If undefined, the attach-detach controller does not run. */
  readonly sha256?: Sha256Hex | undefined;
};

/** Controller factories by name, called at startup. A factory returns undefined if its flags disable it. */
const catalogue: Readonly<Record<string, (settings: ControllerSettings) => ControllerSpec | undefined>> = {
  deployment: () => deploymentController,
  replicaset: () => replicaSetController,
  replicationcontroller: () => replicationController,
  daemonset: () => daemonSetController,
  statefulset: () => statefulSetController,
  job: () => jobController,
  cronjob: () => cronJobController,
  "ttl-after-finished": () => ttlAfterFinishedController,
  serviceaccount: () => serviceAccountController,
  "clusterrole-aggregation": () => roleAggregationController,
  "root-ca-certificate-publisher": ({ rootCa }) => rootCaPublisher(rootCa),
  "node-lifecycle": ({ nodes }) => nodeLifecycleController(nodes),
  "node-loss": () => nodeLossController,
  "lost-node-eviction": ({ evictsFromLostNodes }) =>
    evictsFromLostNodes === false ? undefined : lostNodeEvictionController,
  "node-fence": () => nodeFenceController,
  "pod-failover": ({ defaultFailover }) => podFailoverController(defaultFailover ?? "none"),
  "lease-release": () => leaseReleaseController,
  "taint-eviction": ({ podEvictionTimeoutMs: timeoutMs }) =>
    timeoutMs === undefined ? taintEvictionController : taintEvictionWithTimeout(timeoutMs),
  "pod-garbage-collector": () => podGarbageCollector,
  disruption: () => disruptionController,
  endpoints: () => endpointsController,
  endpointslice: () => endpointSliceController,
  endpointslicemirroring: () => endpointSliceMirroringController,
  "persistentvolume-binder": () => persistentVolumeBinder,
  "persistentvolume-attach-detach": ({ sha256 }) => (sha256 === undefined ? undefined : attachDetachController(sha256)),
  "persistentvolume-protection": () => volumeProtectionController,
  "persistentvolumeclaim-protection": () => claimProtectionController,
  "volumeattributesclass-protection": () => attributesClassProtectionController,
  "ephemeral-volume": () => ephemeralVolumeController,
  resourceclaim: () => resourceClaimController,
  "device-taint-eviction": () => deviceTaintEvictionController,
  "local-path-provisioner": () => localPathProvisioner,
  "horizontal-pod-autoscaler": ({ autoscaling }) => horizontalPodAutoscaler(autoscaling),
  "certificatesigningrequest-signing": ({ signing }) => certificateSigner(signing),
  "certificatesigningrequest-approving": ({ signing, mayAsk }) =>
    certificateApprover({ authority: signing.authorities.get("kubernetes.io/kube-apiserver-client-kubelet"), mayAsk }),
  "certificatesigningrequest-cleaner": () => certificateRequestCleaner,
  "kubelet-serving-certificate-approving": ({ signing }) =>
    servingApprover(signing.authorities.get("kubernetes.io/kubelet-serving")),
  "podcertificaterequest-cleaner": () => podCertificateRequestCleaner,
  "kube-apiserver-serving-clustertrustbundle-publisher": ({ rootCa }) => trustBundlePublisher(rootCa),
  "service-cidr": () => serviceCidrController,
  "load-balancer": ({ loadBalancer }) => loadBalancerController(loadBalancer),
  "add-on-cleaner": ({ disabledAddOns }) => (disabledAddOns.length === 0 ? undefined : addOnCleaner(disabledAddOns)),
  "bootstrap-signer": ({ hmacSha256 }) => (hmacSha256 === undefined ? undefined : bootstrapSigner(hmacSha256)),
  "token-cleaner": () => tokenCleaner,
  "node-ipam": ({ nodeIpam }) => (nodeIpam === undefined ? undefined : nodeIpamController(nodeIpam)),
};

/** Controllers that cover every resource. Their factories receive the custom resources. */
const allResourceCatalogue: Readonly<Record<string, (custom: readonly ResourceType[]) => ControllerSpec>> = {
  namespace: (custom) =>
    namespaceController({
      watched: [...collectable, ...custom].filter(({ namespaced }) => namespaced),
      unwatched: [resources.events],
    }),
  "garbage-collector": (custom) => garbageCollector([...collectable, ...custom]),
};

export const controllerNames: readonly string[] = [
  ...Object.keys(catalogue),
  ...Object.keys(allResourceCatalogue),
  migratorName,
];

/** Disabled by default: `*` does not include them. */
export const controllersDisabledByDefault: readonly string[] = ["kubelet-serving-certificate-approving"];

export function createControllers(names: readonly string[], settings: ControllerSettings): readonly ControllerSpec[] {
  return names.flatMap((name) => catalogue[name]?.(settings) ?? []);
}

/** Creates the named controllers among those that cover every resource, including `custom`. */
export function createAllResourceControllers(
  names: readonly string[],
  custom: readonly ResourceType[],
): readonly ControllerSpec[] {
  return names.flatMap((name) => allResourceCatalogue[name]?.(custom) ?? []);
}

/** Resources that are not stored or not worth watching: they have no owners and no dependents. */
const uncollected = /review|^bindings$|^componentstatuses$|^events(\.|$)/;

/** Every built-in resource whose objects can own, be owned and be deleted. */
const collectable: readonly ResourceType[] = distinct(Object.values(resources)).filter(
  (type) => !uncollected.test(resourceId(type)),
);

function distinct(types: readonly ResourceType[]): readonly ResourceType[] {
  const byId = new Map<string, ResourceType>();
  // Keep only the newest version of each resource; `resources` also lists the older ones.
  for (const type of types) {
    const present = byId.get(resourceId(type));
    if (present === undefined || type.version > present.version) byId.set(resourceId(type), type);
  }
  return [...byId.values()];
}
