// Reads the status of all machines through the API alone, within seconds whatever is down.
import { createNodeHttpClient } from "@keelson/adapters/http";
import { createNodeClock, createNodeTerminal, productVersion, readTextFile } from "@keelson/adapters/node";
import { type Node, resources } from "@keelson/api";
import { AppError } from "@keelson/base";
import { type ApiClient, type ApiOutcome, createApiClient, loadUserKubeconfig } from "@keelson/control";
import { type ClusterStatus, clusterStatusOf, isControlPlane } from "./cluster-status.ts";

const timeoutMs = 3_000;
/** An API server that has not listed even its cache by then is given this long before it counts as down. */
const slowTimeoutMs = 20_000;
const slowdownMax = 10;
/** Beyond this many machines (control planes first), only the Ready condition is used. */
const probesMax = 100;

/** Throws AppError `file.unreadable`, `kubeconfig.invalid`, `machine.refused` or `machine.not-found`. */
export async function readClusterStatus(kubeconfigs: readonly string[]): Promise<ClusterStatus> {
  const config = loadUserKubeconfig(kubeconfigs, { readFile: readTextFile, terminal: createNodeTerminal() });
  const [server = ""] = config.servers;
  const userAgent = `keelson/${productVersion}`;
  const client = createApiClient({ http: createNodeHttpClient(), clock: createNodeClock(), config, userAgent });
  try {
    const askedMs = performance.now();
    const first = await listNodes(client, { timeoutMs });
    const retriedMs = performance.now();
    // Without a quorum an API server still has the Nodes in its cache.
    const cached =
      typeof first === "string" ? await listNodes(client, { resourceVersion: "0", timeoutMs: slowTimeoutMs }) : first;
    // The other limits grow with what a list has taken, so that slowness is not mistaken for a failure.
    const tookMs = performance.now() - (cached === first ? askedMs : retriedMs);
    const patientMs = Math.min(Math.ceil(tookMs * slowdownMax), slowTimeoutMs);
    const isSlow = cached !== first && typeof cached !== "string" && patientMs > timeoutMs;
    const consistent = isSlow ? await listNodes(client, { timeoutMs: patientMs }) : first;
    const nodes = typeof consistent === "string" ? cached : consistent;
    if (typeof nodes === "string") {
      const advice = "check the address in the kubeconfig, or run keelson status on a control plane";
      throw new AppError("machine.not-found", `cannot read the nodes from ${server}: ${nodes}; ${advice}`);
    }
    const hasQuorum = nodes === consistent;
    return clusterStatusOf({
      server,
      nodes,
      hasQuorum,
      unreachable: await unreachableAmong(client, nodes, Math.max(timeoutMs, patientMs)),
    });
  } finally {
    client.close();
  }
}

/** The nodes, or the reason why they cannot be listed. */
async function listNodes(
  client: ApiClient,
  options: { readonly timeoutMs: number; readonly resourceVersion?: string },
): Promise<readonly Node[] | string> {
  const listed = await attempt(client.list<Node>(resources.nodes, { ...options, withoutOwners: true }));
  if (listed.ok) return listed.object.items;
  const { code, message } = listed.status;
  if (code !== 401 && code !== 403) return message;
  throw new AppError(
    "machine.refused",
    `the API server refused to list nodes: ${message}; use a kubeconfig that may, such as admin.conf`,
  );
}

/** A Node stays Ready for a while after its machine has died, so each kubelet is asked through the API server. */
async function unreachableAmong(
  client: ApiClient,
  nodes: readonly Node[],
  limitMs: number,
): Promise<ReadonlySet<string>> {
  const asked = nodes.toSorted((a, b) => Number(isControlPlane(b)) - Number(isControlPlane(a))).slice(0, probesMax);
  const names = await Promise.all(
    asked.map(async ({ metadata: { name = "" } }) => {
      const answer = await attempt(
        client.read(`/api/v1/nodes/${encodeURIComponent(name)}/proxy/healthz`, { timeoutMs: limitMs }),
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
