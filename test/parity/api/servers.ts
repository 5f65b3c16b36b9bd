// The servers that answer the cases: either API server as a process on loopback, or ours inside this process.
import { readFileSync } from "node:fs";
import { Agent, request as httpsRequest } from "node:https";
import { json } from "node:stream/consumers";
import type { JsonObject } from "@keelson/api";
import { createNodeClock, createNodeHttpClient } from "@keelson/adapters";
import { reconcileDefinitions } from "../../../services/apiserver/src/extensions/definitions.ts";
import { verifySignature } from "@keelson/adapters/tokens";
import { createTestServer } from "../../../services/apiserver/src/testing/test-server.ts";
import { render, type ServerKind, startServer } from "../../bench/apiserver/servers.ts";
import type { Request, Send } from "./requests.ts";

export type Server = { readonly send: Send; readonly stop: () => Promise<void> };

type Flags = Readonly<Record<string, string>>;

const requestMs = 120_000;
const noResponse = { code: 599, warnings: [], body: { reason: "NoResponse", message: "the connection was closed" } };

const commonFlags = {
  "allow-privileged": "true",
  "service-cluster-ip-range": "10.96.0.0/16",
  // No controller creates accounts or counts quota, and a stored webhook or policy must not act on later cases.
  "disable-admission-plugins": [
    "ServiceAccount",
    "ResourceQuota",
    "MutatingAdmissionWebhook",
    "ValidatingAdmissionWebhook",
    "MutatingAdmissionPolicy",
    "ValidatingAdmissionPolicy",
  ].join(),
};

/** Off by default in Kubernetes 1.34, while Keelson serves their fields and rules. */
const featureGates = [
  "ClearingNominatedNodeNameAfterBinding",
  "ClusterTrustBundle",
  "ClusterTrustBundleProjection",
  "ContainerRestartRules",
  "CoordinatedLeaderElection",
  "CrossNamespaceVolumeDataSource",
  "DeploymentReplicaSetTerminatingReplicas",
  "DRAConsumableCapacity",
  "DRADeviceBindingConditions",
  "DRADeviceTaints",
  "DRAExtendedResource",
  "DRAPartitionableDevices",
  "EnvFiles",
  "HostnameOverride",
  "HPAConfigurableTolerance",
  "HPAScaleToZero",
  "ImageVolume",
  "MaxUnavailableStatefulSet",
  "MutableCSINodeAllocatableCount",
  "MutatingAdmissionPolicy",
  "PodCertificateRequest",
  "RelaxedServiceNameValidation",
  "ResourceHealthStatus",
  "SELinuxMount",
  "StrictIPCIDRValidation",
];

/** The versions in which 1.34 has kinds that are stable in 1.37. */
const olderVersions = [
  "admissionregistration.k8s.io/v1beta1",
  "certificates.k8s.io/v1beta1",
  "coordination.k8s.io/v1beta1",
  "resource.k8s.io/v1alpha3",
];

export const upstreamFlags = {
  "feature-gates": featureGates.map((gate) => `${gate}=true`).join(),
  "runtime-config": olderVersions.map((version) => `${version}=true`).join(),
  "endpoint-reconciler-type": "none",
  "watch-cache": "false",
};

/** `more` replaces flags that both servers get. */
export async function startProcess(
  kind: ServerKind,
  directory: string,
  portBase: number,
  more: Flags = {},
): Promise<Server> {
  const flags = { ...commonFlags, ...more, ...(kind === "kubernetes" ? upstreamFlags : {}) };
  const server = await startServer(kind, directory, portBase, flags);
  const kubeconfig = readFileSync(server.kubeconfig, "utf8");
  const data = (key: string): Buffer =>
    Buffer.from(new RegExp(`${key}-data"?: "?([\\w+/=]+)`).exec(kubeconfig)?.[1] ?? "", "base64");
  const keys = { ca: data("certificate-authority"), cert: data("client-certificate"), key: data("client-key") };
  const agent = new Agent({ keepAlive: true, ...keys });
  const send: Send = (asked) =>
    new Promise((resolve, reject) => {
      const { method, path, body } = asked;
      const options = { agent, host: "127.0.0.1", port: portBase + 10, method, path, headers: headersOf(asked) };
      const request = httpsRequest({ ...options, signal: AbortSignal.timeout(requestMs) }, (response) => {
        const head = { code: response.statusCode ?? 0, warnings: warningsIn(response.headers.warning) };
        json(response).then((value) => resolve({ ...head, body: value as JsonObject }), reject);
      });
      // kube-apiserver closes the connection when a handler panics, and some invalid objects make it do so.
      request.on("error", (error: NodeJS.ErrnoException) =>
        error.code === "ECONNRESET" ? resolve(noResponse) : reject(error),
      );
      // Node.js sends the body of a DELETE only with a length.
      if (body !== undefined) request.setHeader("content-length", Buffer.byteLength(body));
      request.end(body);
    });
  const stop = async (): Promise<void> => {
    agent.destroy();
    await server.stop();
  };
  return { send, stop };
}

/** Our API server over a store in memory. */
export async function startInProcess(more: Flags = {}): Promise<Send> {
  const server = await createTestServer(
    createNodeClock(),
    render({ ...commonFlags, ...more }),
    createNodeHttpClient(),
    {},
    { verifySignature },
  );
  return async (asked) => {
    const answer = await server.send({ ...asked, headers: headersOf(asked) });
    // No loop runs in this server.
    if (/customresourcedefinitions(?!.*dryRun)/.test(asked.path)) await reconcileDefinitions(server.server);
    return { code: answer.code, warnings: warningsIn(answer.headers["warning"]), body: answer.json() as JsonObject };
  };
}

function headersOf({ contentType }: Request): Record<string, string> {
  return { accept: "application/json", ...(contentType === undefined ? {} : { "content-type": contentType }) };
}

export function warningsIn(header: string | readonly string[] | undefined): string[] {
  const texts = [
    ...[header ?? []]
      .flat()
      .join()
      .matchAll(/299 - "((?:[^"\\]|\\.)*)"/g),
  ];
  return texts.map(([, text = ""]) => text.replaceAll(/\\(.)/g, "$1"));
}
