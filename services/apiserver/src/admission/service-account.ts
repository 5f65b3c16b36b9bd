// ServiceAccount: every pod runs as an existing service account, whose token is mounted unless the pod or the account
// opts out. The kubelet requests the token when the pod starts.
import {
  childAt,
  type FailureStatus,
  forbidden,
  isMirrorPod,
  type JsonObject,
  type KubeObject,
  objectAt,
  objectsAt,
  stringAt,
} from "@keelson/api";
import type { Clock } from "@keelson/ports";
import { withField } from "@keelson/rest";
import type { Lookup } from "../storage/lookup.ts";
import { type AdmissionPlugin, type AdmissionRequest, isCore, unchanged } from "./admission.ts";
import { mountableSecretsProblem } from "./mountable-secrets.ts";

const tokenMountPath = "/var/run/secrets/kubernetes.io/serviceaccount";
/** Lifetime of projected tokens; the same value as upstream. */
const mountedTokenSeconds = 3607;

/** As upstream, a pod waits for the default account of a new namespace, which a controller is about to create. */
const defaultAccountAttemptsMax = 10;
const defaultAccountRetryMs = 150;

export function serviceAccount(lookup: Lookup, suffix: () => string, clock: Clock): AdmissionPlugin {
  return {
    name: "ServiceAccount",
    mutate: async (request) => {
      if (request.operation !== "CREATE" || !isCore(request, "pods")) return unchanged(request);
      if (isMirrorPod(request.object)) return unchanged(request);
      const spec = objectAt(request.object, "spec");
      const name = stringAt(spec, "serviceAccountName") || "default";
      const account = await awaitAccount({ lookup, clock }, request.namespace, name);
      if (account === undefined) return { ok: false, status: missing(request, name) };
      return { ok: true, value: withField(request.object, "spec", withAccount(spec, account, name, suffix)) };
    },
    // After all mutations, since a webhook may add a Secret or change the account.
    validate: async (request) => {
      const { kind, operation, subresource, object } = request;
      const isNew = operation === "CREATE" && isCore(request, "pods");
      const addsContainers =
        operation === "UPDATE" && kind.definition === "core.v1.Pod" && subresource === "ephemeralcontainers";
      if (!isNew && !addsContainers) return undefined;
      const spec = childAt(object, "spec");
      const name = stringAt(spec, "serviceAccountName");
      const account =
        name === "" ? undefined : await lookup.get(`/registry/serviceaccounts/${request.namespace}/${name}`);
      if (account === undefined) return undefined;
      const checked = isNew ? spec : { ephemeralContainers: objectsAt(spec, "ephemeralContainers") };
      const problem = mountableSecretsProblem(checked, account);
      return problem === undefined ? undefined : forbidden(kind, request.name, problem);
    },
  };
}

async function awaitAccount(
  { lookup, clock }: { readonly lookup: Lookup; readonly clock: Clock },
  namespace: string,
  name: string,
): Promise<KubeObject | undefined> {
  for (let attempt = 1; ; attempt++) {
    const account = await lookup.get(`/registry/serviceaccounts/${namespace}/${name}`);
    if (account !== undefined || name !== "default" || attempt === defaultAccountAttemptsMax) return account;
    await new Promise<void>((resolve) => void clock.after(defaultAccountRetryMs, resolve));
  }
}

function missing(request: AdmissionRequest, name: string): FailureStatus {
  const why = `error looking up service account ${request.namespace}/${name}: serviceaccount ${JSON.stringify(name)} not found`;
  return forbidden(request.kind, request.name, why);
}

function withAccount(spec: JsonObject, account: KubeObject, name: string, suffix: () => string): JsonObject {
  const pullSecrets =
    objectsAt(spec, "imagePullSecrets").length > 0
      ? objectsAt(spec, "imagePullSecrets")
      : objectsAt(account, "imagePullSecrets");
  const named: JsonObject = {
    ...spec,
    serviceAccountName: name,
    serviceAccount: name,
    ...(pullSecrets.length === 0 ? {} : { imagePullSecrets: pullSecrets }),
  };
  const automount = spec["automountServiceAccountToken"] ?? account["automountServiceAccountToken"] ?? true;
  return automount === true ? withToken(named, suffix) : named;
}

function withToken(spec: JsonObject, suffix: () => string): JsonObject {
  const existing = objectsAt(spec, "volumes").find((volume) => stringAt(volume, "name").startsWith("kube-api-access-"));
  const volumeName = existing === undefined ? `kube-api-access-${suffix()}` : stringAt(existing, "name");
  let mounted = false;
  const mount = (container: JsonObject): JsonObject => {
    const mounts = objectsAt(container, "volumeMounts");
    if (mounts.some((other) => stringAt(other, "mountPath") === tokenMountPath)) return container;
    mounted = true;
    return { ...container, volumeMounts: [...mounts, { name: volumeName, readOnly: true, mountPath: tokenMountPath }] };
  };
  const next: Record<string, JsonObject[keyof JsonObject]> = {
    ...spec,
    containers: objectsAt(spec, "containers").map(mount),
  };
  if (objectsAt(spec, "initContainers").length > 0)
    next["initContainers"] = objectsAt(spec, "initContainers").map(mount);
  if (mounted && existing === undefined) next["volumes"] = [...objectsAt(spec, "volumes"), tokenVolume(volumeName)];
  return next;
}

function tokenVolume(name: string): JsonObject {
  return {
    name,
    projected: {
      sources: [
        { serviceAccountToken: { expirationSeconds: mountedTokenSeconds, path: "token" } },
        { configMap: { name: "kube-root-ca.crt", items: [{ key: "ca.crt", path: "ca.crt" }] } },
        {
          downwardAPI: {
            items: [{ path: "namespace", fieldRef: { apiVersion: "v1", fieldPath: "metadata.namespace" } }],
          },
        },
      ],
      defaultMode: 420,
    },
  };
}
