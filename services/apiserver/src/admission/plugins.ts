// The admission plugins in upstream's order: built-in plugins, then policies and webhooks, then ResourceQuota.
import type { KindTable } from "@keelson/api";
import { AppError, must } from "@keelson/base";
import type { Authorizer } from "../auth/authorizer.ts";
import { WebhookCaller } from "../egress/webhook-caller.ts";
import { WebhookResolver } from "../egress/webhook-resolver.ts";
import { Conversions } from "../extensions/conversions.ts";
import { generateSuffix, uuid } from "../ids.ts";
import { QuotaCharger } from "../quota/charger.ts";
import type { Lookup } from "../storage/lookup.ts";
import type { ObjectStore } from "../storage/object-store.ts";
import { kubernetesVersion } from "../version.ts";
import type { ApiserverWorld } from "../world.ts";
import type { AdmissionPlugin } from "./admission.ts";
import { alwaysPullImages } from "./always-pull-images.ts";
import { certificateApproval, certificateSigning, certificateSubjectRestriction } from "./certificate-approval.ts";
import { certificateRequestChecks, clusterTrustBundleAttest } from "./certificate-signers.ts";
import { claimStatusAuthorization } from "./claim-status.ts";
import { type PodSecurityConfig, readAdmissionFile } from "./config-file.ts";
import { defaultIngressClass, defaultStorageClass } from "./default-classes.ts";
import { deviceChecks } from "./device-checks.ts";
import { expressionCheck } from "./expression-check.ts";
import { failoverChecks } from "./failover-checks.ts";
import { fieldEffects } from "./field-effects.ts";
import type { AdmissionConfig } from "./flags.ts";
import { limitRanger } from "./limit-ranger.ts";
import { AdmissionManifests, reservedNames } from "./manifests.ts";
import { mutatingPolicies } from "./mutating-policies.ts";
import { namespaceLifecycle } from "./namespace-lifecycle.ts";
import { nodeRestriction } from "./node-restriction/plugin.ts";
import {
  alwaysAdmit,
  alwaysDeny,
  extendedResourceToleration,
  limitPodHardAntiAffinityTopology,
  namespaceAutoProvision,
  namespaceExists,
} from "./optional-plugins.ts";
import { ownerReferences } from "./owner-references.ts";
import { nodeDeclaredFeatureValidator, podResizeValidator, podTopologyLabels } from "./pod-and-node.ts";
import { defaultTolerationSeconds, type DefaultTolerations, priority, taintNodesByCondition } from "./pod-defaults.ts";
import { podPreset } from "./pod-preset.ts";
import { podSecurity } from "./pod-security.ts";
import { podTolerationRestriction } from "./pod-toleration-restriction.ts";
import { validatingPolicies } from "./policies.ts";
import { denyPrivilegedContainers } from "./privileged-containers.ts";
import { rbacEscalation } from "./rbac-escalation.ts";
import { resourceQuota } from "./resource-quota.ts";
import { runtimeClass } from "./runtime-class.ts";
import { serviceAccount } from "./service-account.ts";
import { denyServiceExternalIps, endpointAddresses } from "./service-addresses.ts";
import { claimResize, storageProtection } from "./storage.ts";
import type { ConvertParts } from "./subject.ts";
import { webhookRecorder } from "./webhook-metrics.ts";
import { mutatingWebhooks, validatingWebhooks, type WebhookParts } from "./webhooks.ts";

type PluginSettings = {
  readonly podSecurityConfig: PodSecurityConfig | undefined;
  readonly manifests: AdmissionManifests;
};

export type PluginInputs = PluginSettings & {
  readonly world: ApiserverWorld;
  readonly config: {
    readonly listenAddress: string;
    readonly defaultTolerations: DefaultTolerations;
    readonly allowPrivileged: boolean;
    readonly admission: AdmissionConfig;
  };
  readonly lookup: Lookup;
  readonly objects: ObjectStore;
  readonly authorizer: Authorizer;
  /** All kinds currently served. */
  readonly kinds: () => KindTable;
};

/** Reads --admission-control-config-file. The manifests that it names are not loaded yet. */
export function readPluginSettings(world: ApiserverWorld, { configFile, plugins }: AdmissionConfig): PluginSettings {
  if (configFile === undefined)
    return { podSecurityConfig: undefined, manifests: new AdmissionManifests(new Map(), world) };
  const { readFile } = must(world.files, "a server with an admission configuration reads files");
  const file = readAdmissionFile(configFile, readFile);
  const disabled = [...file.manifestDirectories.keys()].find((plugin) => !plugins.has(plugin));
  if (disabled !== undefined)
    throw new AppError("file.invalid", `${configFile}: ${disabled} has manifests, but is disabled`);
  return { podSecurityConfig: file.podSecurity, manifests: new AdmissionManifests(file.manifestDirectories, world) };
}

/** Returns the enabled plugins. */
export function admissionPlugins({
  world,
  config,
  lookup,
  objects,
  authorizer,
  kinds,
  podSecurityConfig,
  manifests,
}: PluginInputs): AdmissionPlugin[] {
  const { clock, entropy, telemetry, httpClient } = world;
  const uid = (): string => uuid(entropy.bytes(16));
  const caller = new WebhookCaller(httpClient, clock, new WebhookResolver(lookup, objects, world));
  const conversions = new Conversions(caller, uid);
  const convert: ConvertParts["convert"] = (kind, list) => conversions.prepare(kind, list);
  const webhooks: WebhookParts = {
    convert,
    lookup,
    manifests,
    kinds: () => kinds().all,
    authorizer,
    clock,
    caller,
    logger: telemetry.logger,
    uid,
    record: webhookRecorder(telemetry.metrics),
  };
  const policies = { lookup, manifests, objects, kinds, authorizer, convert };
  const all: AdmissionPlugin[] = [
    alwaysAdmit,
    namespaceAutoProvision({ objects, world }, lookup),
    namespaceLifecycle(lookup),
    namespaceExists(lookup),
    limitPodHardAntiAffinityTopology,
    podPreset({ objects, world }),
    limitRanger(objects),
    serviceAccount(lookup, () => generateSuffix(entropy), clock),
    nodeRestriction(lookup, authorizer),
    taintNodesByCondition,
    alwaysPullImages,
    podSecurity({ lookup, objects, config: podSecurityConfig, latest: Number(kubernetesVersion.minor) }),
    priority(lookup),
    defaultTolerationSeconds(config.defaultTolerations),
    podTolerationRestriction(lookup),
    extendedResourceToleration,
    defaultStorageClass(lookup),
    storageProtection,
    ownerReferences(authorizer, kinds),
    claimResize(lookup),
    runtimeClass(lookup),
    certificateApproval(authorizer),
    certificateSigning(authorizer),
    clusterTrustBundleAttest(authorizer),
    certificateSubjectRestriction,
    defaultIngressClass(lookup),
    denyServiceExternalIps,
    podTopologyLabels(lookup),
    nodeDeclaredFeatureValidator(lookup),
    podResizeValidator(lookup),
    mutatingPolicies(policies),
    mutatingWebhooks(webhooks),
    validatingPolicies(policies),
    validatingWebhooks(webhooks),
    resourceQuota({ authorizer, objects, clock, charger: new QuotaCharger({ objects, kinds, clock }) }),
    alwaysDeny,
  ];
  // These checks run regardless of the flags.
  const always = [
    ...(config.allowPrivileged ? [] : [denyPrivilegedContainers]),
    rbacEscalation(authorizer),
    deviceChecks(lookup, clock),
    ...(config.admission.allowsAnyClaimStatus === true ? [] : [claimStatusAuthorization(authorizer)]),
    certificateRequestChecks(authorizer, world),
    expressionCheck,
    reservedNames,
    endpointAddresses(config),
    failoverChecks(lookup),
    fieldEffects(lookup),
  ];
  return [...always, ...all.filter((plugin) => config.admission.plugins.has(plugin.name))];
}
