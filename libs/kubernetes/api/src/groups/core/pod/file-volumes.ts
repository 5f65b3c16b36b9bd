// Validation of the volumes whose files the kubelet writes: secret, configMap, downwardAPI and projected.
import type {
  ClusterTrustBundleProjection,
  DownwardAPIVolumeFile,
  KeyToPath,
  PodCertificateProjection,
  ProjectedVolumeSource,
  ServiceAccountTokenProjection,
} from "../../../gen/core-v1.ts";
import { volumeFileProblems } from "../../../validation/paths.ts";
import type { Problems } from "../../../validation/problems.ts";
import { validateLabelSelector } from "../../../validation/selector-validation.ts";
import { trustBundleNameProblems, validateSignerName, validateUserAnnotations } from "../../../validation/signers.ts";
import type { SourceRules } from "../volume-sources.ts";
import { validateFieldRef, validateResourceFieldRef, volumeFieldPaths } from "./downward-api.ts";

const tokenSeconds = { min: 600, max: 2 ** 32 };
const certificateSeconds = { min: 3600, max: 91 * 86_400, maxOfKubernetes: 86_400 };
const keyTypes = ["RSA3072", "RSA4096", "ECDSAP256", "ECDSAP384", "ECDSAP521", "ED25519"];

export const certificatePathFields = ["credentialBundlePath", "keyPath", "certificateChainPath"] as const;

export const fileSourceRules: SourceRules<"configMap" | "downwardAPI" | "projected" | "secret"> = {
  configMap({ defaultMode, items, name }, at) {
    at.at("name").requiredText(name);
    validateMode(defaultMode, at.at("defaultMode"));
    at.at("items").each(items, validateKeyToPath);
  },
  downwardAPI({ defaultMode, items = [] }, at) {
    validateMode(defaultMode, at.at("defaultMode"));
    for (const file of items) validateDownwardFile(file, at);
  },
  projected: validateProjected,
  secret({ defaultMode, items, secretName }, at) {
    at.at("secretName").requiredText(secretName);
    validateMode(defaultMode, at.at("defaultMode"));
    at.at("items").each(items, validateKeyToPath);
  },
};

function validateMode(mode: number | undefined, problems: Problems): void {
  if (mode !== undefined && (mode < 0 || mode > 0o777))
    problems.invalid(mode, "must be a number between 0 and 0777 (octal), both inclusive");
}

function validateKeyToPath({ key, mode, path }: KeyToPath, at: Problems): void {
  at.at("key").requiredText(key);
  at.at("path").requiredText(path, volumeFileProblems);
  validateMode(mode, at.at("mode"));
}

function validateDownwardFile({ fieldRef, mode, path, resourceFieldRef }: DownwardAPIVolumeFile, at: Problems): void {
  at.at("path").requiredText(path, volumeFileProblems);
  if (fieldRef !== undefined) {
    validateFieldRef(fieldRef, volumeFieldPaths, at.at("fieldRef"));
    if (resourceFieldRef !== undefined)
      at.invalid("resource", "fieldRef and resourceFieldRef can not be specified simultaneously");
  } else if (resourceFieldRef !== undefined)
    validateResourceFieldRef(resourceFieldRef, "volume", at.at("resourceFieldRef"));
  else at.required("one of fieldRef and resourceFieldRef is required");
  validateMode(mode, at.at("mode"));
}

function validateProjected({ defaultMode, sources }: ProjectedVolumeSource, problems: Problems): void {
  validateMode(defaultMode, problems.at("defaultMode"));
  const paths = new Set<string>();
  const reserve = (path: string | undefined, shown = path): void => {
    if (path === undefined || path === "") return;
    if (paths.has(path)) problems.invalid(shown, "conflicting duplicate paths");
    paths.add(path);
  };
  problems.at("sources").each(sources, (source, at) => {
    const { clusterTrustBundle, downwardAPI, podCertificate, serviceAccountToken } = source;
    for (const field of ["secret", "configMap"] as const) {
      if (source[field] === undefined) continue;
      const { items, name = "" } = source[field];
      at.at(field).at("name").requiredText(name);
      at.at(field).at("items").each(items, validateKeyToPath);
      for (const { path } of items ?? []) reserve(path, name);
    }
    for (const file of downwardAPI?.items ?? []) {
      validateDownwardFile(file, at.at("downwardAPI"));
      reserve(file.path);
    }
    if (serviceAccountToken !== undefined) {
      validateTokenLifetime(serviceAccountToken, at.at("serviceAccountToken.expirationSeconds"));
      problems.at("path").requiredText(serviceAccountToken.path, volumeFileProblems);
    }
    if (clusterTrustBundle !== undefined) validateTrustBundle(clusterTrustBundle, at.at("clusterTrustBundle"));
    reserve(clusterTrustBundle?.path);
    if (podCertificate !== undefined) validatePodCertificate(podCertificate, at.at("podCertificate"));
    for (const field of certificatePathFields) reserve(podCertificate?.[field]);
    if (Object.keys(source).length > 1) at.forbidden("may not specify more than 1 volume type per source");
  });
}

function validateTokenLifetime({ expirationSeconds: seconds = 0 }: ServiceAccountTokenProjection, at: Problems): void {
  if (seconds < tokenSeconds.min) at.invalid(seconds, "may not specify a duration less than 10 minutes");
  if (seconds > tokenSeconds.max) at.invalid(seconds, "may not specify a duration larger than 2^32 seconds");
}

function validateTrustBundle(source: ClusterTrustBundleProjection, at: Problems): void {
  const { labelSelector, name, path, signerName } = source;
  if (name !== undefined && signerName !== undefined) at.invalid(source, "only one of name and signerName may be used");
  else if (name !== undefined) {
    if (name === "") at.at("name").required("must be a valid object name");
    const signer = name.slice(0, Math.max(0, name.lastIndexOf(":"))).replaceAll(":", "/");
    for (const detail of trustBundleNameProblems(name, signer))
      at.at("name").invalid(name, `not a valid clustertrustbundlename: ${detail}`);
    if (labelSelector !== undefined)
      at.at("labelSelector").invalid(labelSelector, "labelSelector must be unset if name is specified");
  } else if (signerName !== undefined) {
    if (signerName === "") at.at("signerName").required("must be a valid signer name");
    validateSignerName(signerName, at.at("signerName"));
    validateLabelSelector(labelSelector, at.at("labelSelector"));
  } else at.required("either name or signerName must be specified");
  at.at("path").requiredText(path, volumeFileProblems);
}

function validatePodCertificate(source: PodCertificateProjection, at: Problems): void {
  const { keyType = "", maxExpirationSeconds: seconds, signerName = "" } = source;
  validateSignerName(signerName, at.at("signerName"));
  validateUserAnnotations(source.userAnnotations, at.at("userAnnotations"));
  at.at("keyType").optionalOneOf(keyType, keyTypes);
  const { min } = certificateSeconds;
  const max = /^([^/]*\.)?kubernetes\.io(\/|$)/.test(signerName)
    ? certificateSeconds.maxOfKubernetes
    : certificateSeconds.max;
  if (seconds !== undefined && (seconds < min || seconds > max))
    at.at("maxExpirationSeconds").invalid(
      seconds,
      `if provided, maxExpirationSeconds must be ${seconds < min ? `>= ${min}` : `<= ${max}`}`,
    );
  for (const field of certificatePathFields) at.at(field).optionalText(source[field], volumeFileProblems);
  if (certificatePathFields.every((field) => source[field] === undefined))
    at.required("specify at least one of credentialBundlePath, keyPath, and certificateChainPath");
}
