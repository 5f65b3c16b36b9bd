// Reads the status of all machines through the API alone, within a few seconds whatever is down.
import { createNodeHttpClient } from "@keelson/adapters/http";
import { createNodeClock, productVersion } from "@keelson/adapters/node";
import { type Node, resources } from "@keelson/api";
import { AppError } from "@keelson/base";
import { type ApiClient, type ApiOutcome, createApiClient } from "@keelson/control";
import { type ClusterStatus, clusterStatusOf, isControlPlane } from "./cluster-status.ts";
import { readUserKubeconfig } from "./user-kubeconfig.ts";

const timeoutMs = 3_000;
/** Beyond this many machines (control planes first), only the Ready condition is used. */
const probesMax = 100;

/** Throws AppError `kubeconfig.invalid`, `machine.refused` or `machine.not-found`. */
export async function readClusterStatus(kubeconfigs: readonly string[]): Promise<ClusterStatus> {
  const config = readUserKubeconfig(kubeconfigs);
  const [server = ""] = config.servers;
  const userAgent = `keelson/${productVersion}`;
  const client = createApiClient({ http: createNodeHttpClient(), clock: createNodeClock(), config, userAgent });
  try {
    const consistent = await listNodes(client, undefined);
    // Without a quorum an API server still has the Nodes in its cache.
    const nodes = typeof consistent === "string" ? await listNodes(client, "0") : consistent;
    if (typeof nodes === "string") {
      const advice = "check the address in the kubeconfig, or run keelson status on a control plane";
      throw new AppError("machine.not-found", `cannot read the nodes from ${server}: ${nodes}; ${advice}`);
    }
    const hasQuorum = nodes === consistent;
    return clusterStatusOf({ server, nodes, hasQuorum, unreachable: await unreachableAmong(client, nodes) });
  } finally {
    client.close();
  }
}

/** The nodes, or the reason why they cannot be listed. */
async function listNodes(client: ApiClient, resourceVersion: string | undefined): Promise<readonly Node[] | string> {
  const listed = await attempt(client.list<Node>(resources.nodes, { timeoutMs, resourceVersion, withoutOwners: true }));
  if (listed.ok) return listed.object.items;
  const { code, message } = listed.status;
  if (code !== 401 && code !== 403) return message;
  throw new AppError(
    "machine.refused",
    `the API server refused to list nodes: ${message}; use a kubeconfig that may, such as admin.conf`,
  );
}

/** A Node stays Ready for a while after its machine has died, so each kubelet is asked through the API server. */
async function unreachableAmong(client: ApiClient, nodes: readonly Node[]): Promise<ReadonlySet<string>> {
  const asked = nodes.toSorted((a, b) => Number(isControlPlane(b)) - Number(isControlPlane(a))).slice(0, probesMax);
  const names = await Promise.all(
    asked.map(async ({ metadata: { name = "" } }) => {
      const answer = await attempt(
        client.read(`/api/v1/nodes/${encodeURIComponent(name)}/proxy/healthz`, { timeoutMs }),
      );
      // A user who may not use nodes/proxy learns nothing here.
      return answer.ok || answer.status.code < 500 ? [] : [name];
    }),
  );
  return new Set(names.flat());
}

/** No answer counts as 503. */
async function attempt<T>(call: Promise<ApiOutcome<T>>): Promise<ApiOutcome<T>> {
  try {
    return await call;
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return { ok: false, status: { code: 503, reason: "ServiceUnavailable", message: error.message } };
  }
}
