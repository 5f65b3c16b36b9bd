// Kubeconfigs for users. Each holds a token of its own ServiceAccount, because Kubernetes cannot revoke a certificate.
// A token is tied to the account's UID: once the account is deleted it fails authentication, even if the name is used
// again.
import { readFileSync } from "node:fs";
import { isIPv6 } from "node:net";
import { type ClusterRoleBinding, type ResourceType, resources } from "@keelson/api";
import { AppError } from "@keelson/base";
import type { ApiClient } from "@keelson/control";
import { renderKubeconfig } from "@keelson/pki";
import { put, refused } from "../api/api-access.ts";
import { ownEndpointOf } from "../api/server-addresses.ts";
import type { MachineFiles } from "../files.ts";
import { splitEndpoint } from "../pki/machine-certificates.ts";
import { loadSettings, type MachineSettings } from "../settings/machine-settings.ts";
import { type Credential, credentialBinding, credentialLabel, credentialOf } from "./bindings.ts";

const namespace = "keelson-users";
const namePattern = /^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/;
/** The API server's bounds for a token. */
const ttlMs = { min: 600_000, max: 2 ** 32 * 1_000 } as const;

export type KubeconfigRequest = { readonly name: string; readonly role: string; readonly ttlMs: number };

type TokenAnswer = { readonly status: { readonly token: string; readonly expirationTimestamp: string } };

/** Throws AppError `cli.usage` or `machine.refused`; no credential exists then. */
export async function createKubeconfig(
  client: ApiClient,
  files: MachineFiles,
  request: KubeconfigRequest,
): Promise<{ readonly text: string; readonly credential: Credential }> {
  const { name, role } = request;
  const servers = [externalUrl(loadSettings(files.settings))];
  const ca = readFileSync(files.pki("ca.crt"), "utf8");
  await check(client, request);
  await put(client, resources.namespaces, { apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } });
  const account = { apiVersion: "v1", kind: "ServiceAccount", metadata: { name, namespace } } as const;
  const created = await client.create(resources.serviceaccounts, account);
  if (!created.ok && created.status.reason === "AlreadyExists")
    throw new AppError(
      "cli.usage",
      `the name ${name} is in use: choose another, or run keelson kubeconfig revoke ${name}`,
    );
  if (!created.ok) throw refused(`the ServiceAccount ${name}`, created.status);
  try {
    const { token, expirationTimestamp: expires } = await requestToken(client, request);
    const credential = { name, role, expires };
    const bindingName = `keelson:kubeconfig:${name}`;
    await remove(client, resources.clusterrolebindings, bindingName);
    const binding = credentialBinding(bindingName, credential, { kind: "ServiceAccount", name, namespace });
    await put(client, resources.clusterrolebindings, binding);
    return { text: renderKubeconfig({ user: name, servers, ca, token }), credential };
  } catch (error) {
    await remove(client, resources.serviceaccounts, `${namespace}/${name}`);
    throw error;
  }
}

async function check(client: ApiClient, request: KubeconfigRequest): Promise<void> {
  const { name, role } = request;
  // Every namespace has a ServiceAccount `default`, which its pods use.
  if (!namePattern.test(name) || name === "default")
    throw new AppError("cli.usage", `a name has up to 63 lower-case letters, digits and dashes, and is not "default"`);
  if (request.ttlMs < ttlMs.min || request.ttlMs > ttlMs.max)
    throw new AppError("cli.usage", "--ttl must be between 10 minutes and 136 years");
  const roles = await client.list(resources.clusterroles);
  if (!roles.ok) throw refused("the list of ClusterRoles", roles.status);
  if (!roles.object.items.some(({ metadata }) => metadata?.name === role))
    throw new AppError("cli.usage", `no ClusterRole ${JSON.stringify(role)}: try view, edit, admin or cluster-admin`);
}

async function requestToken(client: ApiClient, request: KubeconfigRequest): Promise<TokenAnswer["status"]> {
  const spec = { expirationSeconds: Math.floor(request.ttlMs / 1_000) };
  const body = { apiVersion: "authentication.k8s.io/v1", kind: "TokenRequest", spec };
  const key = `${namespace}/${request.name}`;
  const answer = await client.createSubresource<TokenAnswer>(resources.serviceaccounts, key, "token", body);
  if (!answer.ok) throw refused(`a token for ${request.name}`, answer.status);
  return answer.object.status;
}

/** Where a client outside the cluster finds the API. */
export function externalUrl(settings: MachineSettings): string {
  const { cluster, apiPort } = settings;
  const { host, port = apiPort } = splitEndpoint(
    cluster.controlPlaneEndpoint ?? cluster.floatingIp ?? ownEndpointOf(settings),
  );
  return `https://${isIPv6(host) ? `[${host}]` : host}:${port}`;
}

/** Those of `createKubeconfig`, and each machine's admin.conf. */
export async function listCredentials(client: ApiClient): Promise<readonly Credential[]> {
  return (await credentialBindings(client)).map(credentialOf).toSorted((a, b) => (a.name < b.name ? -1 : 1));
}

/** `name` as `listCredentials` has it. Returns false when there is no such credential. */
export async function revokeCredential(client: ApiClient, name: string): Promise<boolean> {
  const isAccount = namePattern.test(name) && name !== "default";
  let wasFound = isAccount && (await remove(client, resources.serviceaccounts, `${namespace}/${name}`));
  for (const binding of await credentialBindings(client)) {
    if (credentialOf(binding).name !== name) continue;
    await remove(client, resources.clusterrolebindings, binding.metadata?.name ?? "");
    wasFound = true;
  }
  return wasFound;
}

async function credentialBindings(client: ApiClient): Promise<readonly ClusterRoleBinding[]> {
  const found = await client.list(resources.clusterrolebindings, { labelSelector: credentialLabel });
  if (!found.ok) throw refused("the list of credentials", found.status);
  return found.object.items;
}

/** Returns whether it existed. */
async function remove(client: ApiClient, type: ResourceType, key: string): Promise<boolean> {
  const deleted = await client.delete(type, key);
  if (deleted.ok || deleted.status.code === 404) return deleted.ok;
  throw refused(`to delete ${type.resource}/${key}`, deleted.status);
}
