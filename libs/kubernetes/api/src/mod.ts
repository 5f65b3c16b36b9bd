// plan: what pure planners decide, and the views they decide on
export type { Change, ChangeOrigin, ControllerSpec, Trigger, ViewIndex } from "./plan/controller.ts";
export { changed, trigger, viewIndex } from "./plan/controller.ts";
export type {
  Action,
  ApiAnswer,
  EventNote,
  EventSubject,
  ObjectView,
  PatchType,
  Plan,
  PlanContext,
  PlanFailure,
  Yielding,
} from "./plan/plan.ts";
export { idlePlan } from "./plan/plan.ts";
export type { ObjectKey, ObjectLike, OwnerReferenceLike, ResourceType } from "./plan/resource-type.ts";
export { keyOf, objectKey, resourceId, resourceType, splitKey } from "./plan/resource-type.ts";

// object: the JSON model
export type { IntOrString, JsonObject, JsonValue, QuantityText } from "./object/json.ts";
export { draftOf, emptyObject, isJsonObject, isPlainObject, jsonEqual } from "./object/json.ts";
export {
  childAt,
  conditionOf,
  controllerReference,
  fieldAt,
  isList,
  isTerminating,
  listAt,
  numberAt,
  objectAt,
  objectsAt,
  stringAt,
  stringsAt,
  textAt,
} from "./object/fields.ts";
export type { GroupVersionKind, GroupVersionResource, KubeObject } from "./object/kube-object.ts";
export { controllerOf, formatApiVersion, parseApiVersion } from "./object/kube-object.ts";
export { isDrainable, isMirrorPod, mirrorAnnotation } from "./object/node-pods.ts";

// gen: types of every built-in kind and `resources`, the typed constants
export type * from "./gen/objects.ts";
export { resources } from "./gen/resources.ts";

// kinds: the table of served resources
export type { CustomKind, CustomScale } from "./kinds/custom-kind.ts";
export { deprecationOf } from "./kinds/deprecation.ts";
export type { Kind, Subresource, Verb } from "./kinds/kind.ts";
export { gvkOf, isStored, storageKey, storagePrefix, subresourceOf } from "./kinds/kind.ts";
export type { KindTable } from "./kinds/kind-table.ts";
export { compareVersions, createKindTable } from "./kinds/kind-table.ts";
export { builtinKinds } from "./kinds/builtin-kinds.ts";
export { fieldEffectWarnings, fieldsWithoutEffect } from "./kinds/field-effects.ts";
export { metadataEffectWarnings, metadataWithoutEffect } from "./kinds/metadata-effects.ts";
export { effectOf, effectWarning } from "./kinds/effects.ts";

// schema: field tables of the built-in definitions
export type { Definition, FieldSchema, ValueType } from "./schema/schema.ts";
export { definition, findDefinition } from "./schema/schema.ts";

// status: Status responses
export type { FailureStatus, FieldProblem, StatusDetails, StatusReason } from "./status/status.ts";
export {
  alreadyExists,
  badRequest,
  conflict,
  deletedStatus,
  expired,
  failure,
  forbidden,
  generateNameConflict,
  internalError,
  invalid,
  methodNotAllowed,
  modifiedConflict,
  notAcceptable,
  notFound,
  pathNotFound,
  requestEntityTooLarge,
  resourceExpired,
  serviceUnavailable,
  successStatus,
  timeout,
  tooLargeResourceVersion,
  tooManyRequests,
  unauthorized,
  unsupportedMediaType,
  verbNotAllowed,
  watchExpired,
} from "./status/status.ts";

// values: quantities, times and durations
export { formatDuration, ipFamily, parseDuration } from "@keelson/base";
export { humanAge } from "./values/duration.ts";
export { scaledValue } from "./values/int-or-string.ts";
export type { Quantity } from "./values/quantity.ts";
export {
  addQuantity,
  canonicalQuantity,
  compareQuantity,
  formatQuantity,
  parseQuantity,
  quantityFromMilli,
  quantityFromValue,
  quantityMilliValue,
  quantityOf,
  quantityValue,
  subtractQuantity,
  zeroQuantity,
} from "./values/quantity.ts";
export { formatMicroTime, formatTime, parseTime } from "./values/time.ts";

// decode: bodies to objects
export { conform } from "./decode/conform.ts";
export type { ExpectedKind, FieldValidation } from "./decode/decode-body.ts";
export { decodeBody, shape } from "./decode/decode-body.ts";
export { parseJson } from "./decode/json-parser.ts";
export { parseYaml } from "./decode/yaml-parser.ts";
export { formatYaml } from "./decode/yaml-writer.ts";
export {
  encodeProtobufEvent,
  encodeProtobufListItem,
  encodeProtobufObject,
  hasProtobufForm,
  protobufDefinitionOf,
  protobufListFrame,
  protobufListItemIn,
} from "./protobuf/encode-protobuf.ts";
export { decodeStored } from "./decode/decode-stored.ts";
export { allDefinitions } from "./schema/schema.ts";
export { integerOf, parseExactJson } from "./object/int64.ts";
export { decodeProtobuf, openProtobuf } from "./protobuf/decode-protobuf.ts";

// config: component configuration files
export type { ConfigKind, ConfigResult } from "./config/config-file.ts";
export { readConfigFile } from "./config/config-file.ts";
export { ConfigFields } from "./config/config-fields.ts";

// selectors: label and field selectors
export type { FieldSelector } from "./selectors/field-selector.ts";
export {
  fieldSelectorMatches,
  outlineOf,
  parseFieldSelector,
  parseFieldTerms,
  requiredValue,
} from "./selectors/field-selector.ts";
export type { Labels } from "./selectors/requirements.ts";
export { hasLabels, labelsMatch, meets, nodeMatchesTerm } from "./selectors/requirements.ts";
export { tolerates, untolerated } from "./selectors/taints.ts";
export type { Selector } from "./selectors/label-selector.ts";
export {
  formatSelector,
  parseSelector,
  selectorMatches,
  selectorOf,
  selectorOfSet,
} from "./selectors/label-selector.ts";

// validation: rules for names and values
export {
  dns1035LabelProblems,
  dnsLabelProblems,
  dnsSubdomainProblems,
  domainPrefixedPathProblems,
  labelKeyProblems,
  labelValueProblems,
  pathSegmentProblems,
  portNameProblems,
} from "./validation/names.ts";

// patch: JSON patch, merge patch, strategic merge patch
export { applyPatch, patchMediaTypes, patchTypeOf } from "./patch/apply-patch.ts";
export { jsonPatch } from "./patch/json-patch.ts";
export { mergePatch } from "./patch/merge-patch.ts";
export { strategicMergePatch } from "./patch/strategic-merge.ts";

// discovery and OpenAPI: documents about the kinds table
export {
  aggregatedDiscoveryDocument,
  apiGroupDocument,
  apiGroupListDocument,
  apiResourceListDocument,
  apiVersionsDocument,
} from "./discovery/discovery.ts";
export { openApiHash, openApiV2Document, openApiV3Document, openApiV3Index, openApiV3Path } from "./openapi/openapi.ts";

// tables and conversions: other forms of the same object
export { convertTo } from "./convert/convert.ts";
export type { AnyPrinter, Cell, Column } from "./tables/printer.ts";
export { hasIndependentRows, tableOf } from "./tables/table.ts";

export { acceptsOpenApiV2Protobuf, encodeOpenApiV2, openApiV2ProtobufType } from "./openapi/openapi-protobuf.ts";

// tokens: bootstrap tokens and node network users
export { bootstrapTokenOf, bootstrapTokens, hasExpired, splitBootstrapToken } from "./tokens/bootstrap-token.ts";
export { podNetworkReadyReason } from "./pod-network.ts";
export { otherAddressesAnnotation, sourceAddressesOf } from "./node-addresses.ts";
export {
  isNodeLost,
  nodeLeaseNamespace,
  unreachableCondition,
  unreachableConditionOf,
  unreachableNodesAnnotation,
  unreachableNodesIn,
  unreachableReasons,
  WitnessRing,
} from "./node-loss.ts";
export { formatHolderPod, holderPodAnnotation, holderPodOf, type PodIdentity } from "./lease-holder.ts";
export { wireGuardKeyAnnotation } from "./wireguard.ts";
export { nodeNetworkSigner, nodeNetworkUsers } from "./tokens/node-network-users.ts";

// failover: the lease and the fence of pods that must never run twice
export type { Fence, FenceLease, FenceWitness } from "./failover/fence-annotations.ts";
export { fenceAnnotations, fenceLeaseOf, fenceOf, proposedWitnessesOf } from "./failover/fence-annotations.ts";
export type { ClaimedStorage } from "./failover/fence-obstacle.ts";
export {
  asksForFence,
  claimsToFence,
  detachRevokesAccess,
  failoverAnnotation,
  fenceObstacle,
  neverSuspendedLabel,
} from "./failover/fence-obstacle.ts";
export {
  canBeFenceWitness,
  canRenewFenceLease,
  chooseFenceWitnesses,
  fenceLeaseMs,
  fenceWaitMs,
  fenceWitnessLabels,
  hasFenceConsent,
} from "./failover/fence-quorum.ts";

// volumes: matching claims to volumes, and default classes
export { isFullyBound, volumeAnnotations } from "./volumes/annotations.ts";
export type { CsiVolumeId, Sha256Hex } from "./volumes/csi-names.ts";
export { csiVolumeName, parseCsiVolumeName, volumeAttachmentName } from "./volumes/csi-names.ts";
export { defaultClass } from "./volumes/default-class.ts";
export { hasKeptData, keepsDeletedData, restoredVolume } from "./volumes/deleted-data.ts";
export { localPath } from "./volumes/local-path.ts";
export {
  claimFinalizer,
  deviceClassResourcePrefix,
  deviceTaints,
  extendedClaimAnnotation,
  hasResourceClaims,
  isExtendedResourceClaim,
  isReservedFor,
  poolKey,
  resourceClaimsOf,
} from "./devices/resource-claims.ts";
export { classOfClaim, classOfVolume, findVolume, isClaimedBy, unsuitability } from "./volumes/volume-matching.ts";

// strategies: per-kind defaulting, preparation and validation
export { scaleProblems } from "./groups/autoscaling/scale.ts";
export { qosClassOf } from "./groups/core/pod/qos.ts";
export type { AnyStrategy } from "./strategies/strategy.ts";
export { defineStrategy } from "./strategies/strategy.ts";
export { strategyOf } from "./strategies/strategies.ts";
export { Problems } from "./validation/problems.ts";
export { validateObjectMeta } from "./validation/object-meta-validation.ts";
export { validateClientConfig } from "./groups/admissionregistration/webhooks.ts";
export type { CronCalendar, CronTimes } from "./values/cron-schedule.ts";
export { parseCron, timeZoneProblem } from "./values/cron-schedule.ts";
export { ipv4ServersAnnotation } from "./groups/core/endpoints.ts";
export { prepareServiceAllocation } from "./groups/core/service/cluster-ips.ts";
export { hasHealthCheck } from "./groups/core/service/service-types.ts";
export { validateAccessReview } from "./groups/authorization/access-review.ts";
export { validateEndpointAddresses } from "./validation/special-address-validation.ts";
export { canonicalAddress, isCidr, isSameAddress, specialRangeOf } from "./values/ip-address.ts";
export type { IpFamily } from "@keelson/base";
export type { CidrRange } from "./values/ip-numbers.ts";
export {
  addressBits,
  addressToNumber,
  formatCidr,
  isOneCidrPerFamily,
  isStrictlyWithin,
  joinHostPort,
  numberToAddress,
  parseCidr,
} from "./values/ip-numbers.ts";

// managed: managedFields and server-side apply
export { applyConfiguration } from "./managed/apply.ts";
export { applyFields } from "./managed/merge.ts";
export { managerOfUserAgent } from "./managed/managers.ts";
export { revertManagers } from "./managed/revert.ts";
export type { Writer } from "./managed/track.ts";
export { sameButForTimes, trackManagedFields } from "./managed/track.ts";
export { lastAppliedAnnotation } from "./managed/last-applied.ts";

// x509: certificates and certificate requests
export { requestIn } from "./groups/certificates/certificate-signing-request.ts";
export type { CertificateRequest } from "./x509/x509.ts";
export { parseCertificate, parseCertificateRequest } from "./x509/x509.ts";
export type { AddressPool } from "./values/address-pool.ts";
export { firstFreeAddress, parseAddressPool, poolContains, poolOverlaps } from "./values/address-pool.ts";
export type { AddressSource } from "./groups/core/service/load-balancer.ts";
export {
  addressSourceOf,
  builtInLoadBalancerClass,
  loadBalancerCondition,
  loadBalancerIpsOf,
  loadBalancerSourceRangesOf,
  localTrafficNodes,
  takesLoadBalancerTraffic,
} from "./groups/core/service/load-balancer.ts";
export { cloudNode } from "./groups/core/cloud-node.ts";
export { isExtendedResource } from "./validation/resources.ts";
export {
  type Behaviour,
  behaviourAnnotation,
  behaviourWarnings,
  isScripted,
  parseBehaviour,
} from "./simulation/behaviour.ts";
export { isHelmTest, isSimulatedNode, realContainersHint } from "./simulation/simulated-nodes.ts";
export { referencedResource, uses } from "./object/pod-references.ts";
