// The cluster's API as `keelson init` and `keelson join` use it: as an administrator, or with a join token.
import { existsSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { createNodeHttpClient } from "@keelson/adapters/http";
import { createNodeClock, productVersion } from "@keelson/adapters/node";
import { keyOf, type ObjectLike, type ResourceType } from "@keelson/api";
import { AppError } from "@keelson/base";
import { type ApiClient, type ApiFailure, type ClientConfig, createApiClient } from "@keelson/control";
import { Deadline } from "@keelson/supervisor";
import type { MachineFiles } from "../files.ts";
import { kubeconfigAt } from "../kubeconfig-cache.ts";

/** Creates a client from a kubeconfig; throws AppError `kubeconfig.invalid`. */
export function apiOf(kubeconfig: string): ApiClient {
  return clientFor(kubeconfigAt(kubeconfig));
}

/**
 * The installer's own credential: super-admin.conf, or the admin.conf of an earlier release, which is in system:masters.
 * Throws AppError `machine.not-control-plane` where there is neither.
 */
export function installerKubeconfig(files: MachineFiles): string {
  const path = ["super-admin", "admin"].map(files.kubeconfig).find(existsSync);
  if (path !== undefined) return path;
  const text = `${files.kubeconfig("super-admin")} is missing: run this as root on a control-plane machine`;
  throw new AppError("machine.not-control-plane", text);
}

export async function withAdmin<T>(files: MachineFiles, use: (client: ApiClient) => Promise<T>): Promise<T> {
  const client = apiOf(installerKubeconfig(files));
  try {
    return await use(client);
  } finally {
    client.close();
  }
}

/** Without a token or certificate, requests are anonymous. */
export type ApiCredentials = {
  readonly ca: string;
  readonly token?: string | undefined;
  readonly certificate?: string | undefined;
  readonly key?: string | undefined;
};

/** A client that fails over between `servers`. */
export function apiAt(servers: readonly string[], { ca, token, certificate, key }: ApiCredentials): ApiClient {
  return clientFor({ servers, ca, token, certificate, key, namespace: undefined });
}

/** For a client that has no other server to fail over to. */
const slowAnswerMs = 30_000;

function clientFor(config: ClientConfig): ApiClient {
  const userAgent = `keelson/${productVersion}`;
  const answerTimeoutMs = config.servers.length === 1 ? slowAnswerMs : undefined;
  return createApiClient({
    http: createNodeHttpClient(),
    clock: createNodeClock(),
    config,
    userAgent,
    answerTimeoutMs,
  });
}

/** A machine that is still starting may respond more slowly than the client's timeout. */
const putLimitMs = 60_000;

/** Creates the object, or merges it into the existing one. Throws AppError `machine.refused`. */
export async function put<T extends ObjectLike>(client: ApiClient, type: ResourceType<T>, object: T): Promise<void> {
  const name = `${type.resource}/${object.metadata?.name}`;
  const refusal = await eventually(`answer about ${name}`, putLimitMs, async () => {
    const created = await client.create(type, object);
    if (created.ok) return "none";
    if (created.status.reason !== "AlreadyExists") return created.status;
    const updated = await client.patch(type, keyOf(object), object, { type: "merge" });
    return updated.ok ? "none" : updated.status;
  });
  if (refusal !== "none") throw refused(name, refusal);
}

/** Retryable if the server was overloaded, or could not reach the store. */
export function refused(what: string, { code, message }: ApiFailure): AppError {
  const retryable = code === 429 || code >= 500;
  return new AppError("machine.refused", `the API server refused ${what}: ${message}`, { retryable });
}

const pollMs = 100;

/**
 * Tries `attempt` until it returns a value, or a `Deadline` of `limitMs` has passed. Throws AppError `machine.not-ready`
 * with what was waited for.
 */
export async function eventually<T>(what: string, limitMs: number, attempt: () => Promise<T | undefined>): Promise<T> {
  const deadline = new Deadline(limitMs);
  let last = "";
  while (!deadline.hasPassed()) {
    try {
      const found = await attempt();
      if (found !== undefined) return found;
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      last = `: ${error.message}`;
    }
    await sleep(pollMs);
  }
  throw new AppError("machine.not-ready", `no ${what} after ${deadline.waitedSeconds} s${last}`);
}

/** Repeats idempotent `work` after a lost answer or an overloaded server, until a `Deadline` of `limitMs` has passed. */
export async function retrying<T>(work: () => Promise<T>, limitMs = putLimitMs): Promise<T> {
  const deadline = new Deadline(limitMs);
  for (;;) {
    try {
      return await work();
    } catch (error) {
      const isTransient = error instanceof AppError && (error.retryable || error.code === "api.uncertain");
      if (!isTransient || deadline.hasPassed()) throw error;
    }
    await sleep(pollMs);
  }
}
