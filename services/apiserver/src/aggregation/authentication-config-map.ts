// Publishes the ConfigMap from which aggregated API servers read their authentication settings: the client CA, the
// front-proxy CA and the names of the user headers. Its name and keys are upstream's.
import { internalError, jsonEqual, type KubeObject } from "@keelson/api";
import { AppError } from "@keelson/base";
import type { Scope, TlsMaterial } from "@keelson/ports";
import { withField } from "@keelson/rest";
import type { Modification, ObjectStore } from "../storage/object-store.ts";
import { ensure, systemCause, type SystemWriteParts } from "../storage/system-writes.ts";
import type { AggregationConfig } from "./flags.ts";
import { caPublishIntervalMs } from "./limits.ts";

export type AuthenticationConfigMapParts = SystemWriteParts & {
  readonly config: {
    readonly aggregation: AggregationConfig;
    readonly frontProxyTls: Partial<TlsMaterial> | undefined;
  };
  readonly objects: ObjectStore;
};

const key = "/registry/configmaps/kube-system/extension-apiserver-authentication";

/** Republishes the CAs when they change, until the scope stops. */
export async function runAuthenticationConfigMapController(
  parts: AuthenticationConfigMapParts,
  serving: Partial<TlsMaterial>,
  scope: Scope,
): Promise<void> {
  const now = (): string => `${serving.ca} ${parts.config.frontProxyTls?.ca}`;
  let published = now();
  while (!scope.stopped) {
    await scope.sleep(caPublishIntervalMs);
    const found = now();
    if (found === published) continue;
    try {
      await publishCas(parts, serving);
      published = found;
    } catch (error) {
      if (!(error instanceof AppError)) throw error; // the store is unavailable: retry in the next round
    }
  }
}

export async function publishCas(parts: AuthenticationConfigMapParts, serving: Partial<TlsMaterial>): Promise<void> {
  const { aggregation, frontProxyTls } = parts.config;
  const data = {
    ...(serving.ca === undefined ? {} : { "client-ca-file": serving.ca }),
    ...(frontProxyTls?.ca === undefined
      ? {}
      : {
          "requestheader-allowed-names": JSON.stringify(aggregation.allowedNames),
          "requestheader-client-ca-file": frontProxyTls.ca,
          "requestheader-extra-headers-prefix": '["X-Remote-Extra-"]',
          "requestheader-group-headers": '["X-Remote-Group"]',
          "requestheader-uid-headers": '["X-Remote-Uid"]',
          "requestheader-username-headers": '["X-Remote-User"]',
        }),
  };
  const object: KubeObject = {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { name: "extension-apiserver-authentication", namespace: "kube-system" },
    data,
  };
  await ensure(parts, key, object);
  const gone = (): ReturnType<typeof internalError> =>
    internalError("the ConfigMap was deleted or keeps being modified");
  await parts.objects.modify(
    key,
    { cause: systemCause, dryRun: false, missing: gone, exhausted: gone },
    ({ object: stored }): Modification =>
      jsonEqual(stored["data"], data) ? { kind: "keep" } : { kind: "write", object: withField(stored, "data", data) },
  );
}
