// Keys and certificates for one pod's `podCertificate` projections. Each gets a new key and a PodCertificateRequest, which
// is polled until its signer decides, and again when the certificate is due for refresh. A certificate stays in the volume
// until the next one is issued.
import {
  keyOf,
  type ObjectKey,
  parseCertificate,
  parseTime,
  type Pod,
  type PodCertificateProjection,
  type PodCertificateRequest,
  resources,
} from "@keelson/api";
import { AppError, pemBlocks, pemCertificates } from "@keelson/base";
import type { ApiClient, ApiOutcome } from "@keelson/control";
import type { PodCredential } from "@keelson/pods";
import type { Clock, NewPodKey } from "@keelson/ports";
import { certificateDeniedRetryMs, volumeWaitMs } from "../limits.ts";
import { RefreshTime } from "./refresh-time.ts";

export type PodCertificatesWorld = {
  readonly client: ApiClient;
  readonly clock: Clock;
  /** Undefined where the kubelet has no cryptography. */
  readonly newPodKey?: NewPodKey | undefined;
};

type Issued = { readonly key: string; readonly chain: string; readonly expiresMs: number };

type State = {
  issued: Issued | undefined;
  /** The key for the next certificate, kept across failed requests because an RSA key takes seconds to generate. */
  next: Awaited<ReturnType<NewPodKey>> | undefined;
  /** `sentMs` is monotonic. */
  request: { readonly key: ObjectKey; readonly sentMs: number } | undefined;
  /** When to create or poll a request. */
  due: RefreshTime;
  problem: string;
};

const type = resources.podcertificaterequests;
const notIssued = "credential bundle is not issued yet";

export class PodCertificates {
  readonly #world: PodCertificatesWorld;
  readonly #onRefreshProblem: (message: string) => void;
  readonly #states = new Map<string, State>();

  constructor(world: PodCertificatesWorld, onRefreshProblem: (message: string) => void) {
    this.#world = world;
    this.#onRefreshProblem = onRefreshProblem;
  }

  /** The time until `get` next has something to do; infinite if there are no projections. */
  get refreshInMs(): number {
    return Math.min(...[...this.#states.values()].map(({ due }) => due.leftMs));
  }

  /** `volume.read` returns a file that an earlier kubelet left in the volume. */
  async get(
    pod: Pod,
    projection: PodCertificateProjection,
    volume: { readonly directory: string; readonly read: (path: string) => Promise<string | undefined> },
  ): Promise<PodCredential> {
    const id = JSON.stringify([volume.directory, projection]);
    const { clock } = this.#world;
    const state = this.#states.get(id) ?? (await stateOnDisk(clock, projection, volume.read));
    this.#states.set(id, state);
    if (state.due.leftMs === 0) {
      // A pod that waits for its volumes is retried at this interval, so the next retry must find the poll due.
      state.due = new RefreshTime(clock, volumeWaitMs);
      state.problem = await this.#advance(pod, projection, state).catch((error: unknown) => {
        if (error instanceof AppError) return error.message;
        throw error;
      });
      if (state.issued !== undefined && state.issued.expiresMs <= clock.wallMs())
        this.#onRefreshProblem(`the certificate from ${projection.signerName} has expired: ${state.problem}`);
      else if (state.issued !== undefined && state.problem !== notIssued)
        this.#onRefreshProblem(`the certificate from ${projection.signerName} was not refreshed: ${state.problem}`);
    }
    return state.issued ?? { problem: state.problem };
  }

  /** Takes one step towards a new certificate. Returns what to report while there is none. */
  async #advance(pod: Pod, projection: PodCertificateProjection, state: State): Promise<string> {
    const { client, clock, newPodKey } = this.#world;
    if (newPodKey === undefined) return "this node cannot generate keys";
    state.next ??= await newPodKey(projection.keyType ?? "");
    const { request } = state;
    const found = request && (await client.get(type, request.key));
    if (request === undefined || found === undefined || (!found.ok && found.status.code === 404)) {
      const wanted = await this.#requestFor(pod, projection, state.next.request);
      const sentMs = clock.monoMs();
      state.request = { key: keyOf(objectOf(await client.create(type, wanted))), sentMs };
      return notIssued;
    }
    const { metadata, status } = objectOf(found);
    const { conditions = [], certificateChain = "", beginRefreshAt, notAfter } = status ?? {};
    const decision = conditions.find((condition) => ["Issued", "Denied", "Failed"].includes(condition.type));
    if (decision === undefined) return notIssued;
    state.request = undefined;
    if (decision.type !== "Issued") {
      state.due = new RefreshTime(clock, certificateDeniedRetryMs);
      const verdict = decision.type === "Denied" ? "was denied" : "failed";
      return `PodCertificateRequest ${verdict}: reason=${JSON.stringify(decision.reason)} message=${JSON.stringify(decision.message)}`;
    }
    state.issued = {
      key: state.next.key,
      chain: pemCertificates(certificateChain).join(""),
      expiresMs: parseTime(notAfter) ?? 0,
    };
    state.next = undefined;
    // The cluster's time, which this node's clock may not have. The answer may be read long after it was given.
    const createdMs = parseTime(metadata.creationTimestamp) ?? 0;
    const nowMs = Math.max(createdMs + clock.monoMs() - request.sentMs, parseTime(decision.lastTransitionTime) ?? 0);
    state.due = new RefreshTime(clock, Math.max(state.due.leftMs, (parseTime(beginRefreshAt) ?? 0) - nowMs));
    return notIssued;
  }

  async #requestFor(
    { metadata, spec }: Pod,
    projection: PodCertificateProjection,
    stubPKCS10Request: string,
  ): Promise<PodCertificateRequest> {
    const { client } = this.#world;
    const { name = "", namespace = "", uid = "" } = metadata ?? {};
    const { nodeName = "", serviceAccountName = "default" } = spec ?? {};
    const account = objectOf(await client.get(resources.serviceaccounts, `${namespace}/${serviceAccountName}`));
    const node = objectOf(await client.get(resources.nodes, nodeName));
    return {
      apiVersion: "certificates.k8s.io/v1",
      kind: "PodCertificateRequest",
      metadata: { namespace, generateName: "req-", ownerReferences: [{ apiVersion: "v1", kind: "Pod", name, uid }] },
      spec: {
        signerName: projection.signerName ?? "",
        podName: name,
        podUID: uid,
        serviceAccountName,
        serviceAccountUID: account.metadata?.uid ?? "",
        nodeName,
        nodeUID: node.metadata?.uid ?? "",
        maxExpirationSeconds: projection.maxExpirationSeconds,
        stubPKCS10Request,
        unverifiedUserAnnotations: projection.userAnnotations,
      },
    };
  }
}

/** The signer's refresh time is not on disk, so a certificate from there is refreshed at half its lifetime. */
async function stateOnDisk(
  clock: Clock,
  projection: PodCertificateProjection,
  read: (path: string) => Promise<string | undefined>,
): Promise<State> {
  const { credentialBundlePath, keyPath, certificateChainPath } = projection;
  const paths = credentialBundlePath === undefined ? [keyPath, certificateChainPath] : [credentialBundlePath];
  const files = await Promise.all(paths.map(async (path) => (path === undefined ? "" : read(path))));
  const pem = files.includes(undefined) ? "" : files.join("");
  const chain = pemCertificates(pem).join("");
  const [leaf] = pemBlocks(chain).map(({ bytes }) => parseCertificate(bytes));
  const idle = { next: undefined, request: undefined, problem: notIssued };
  if (leaf === undefined) return { ...idle, issued: undefined, due: new RefreshTime(clock, 0) };
  const key = pem.slice(0, pem.indexOf("-----BEGIN CERTIFICATE-----"));
  const isFromFuture = leaf.notBeforeMs > clock.wallMs();
  return {
    ...idle,
    issued: { key, chain, expiresMs: leaf.notAfterMs },
    due: new RefreshTime(clock, isFromFuture ? 0 : (leaf.notBeforeMs + leaf.notAfterMs) / 2 - clock.wallMs()),
  };
}

function objectOf<T>(outcome: ApiOutcome<T>): T {
  if (!outcome.ok) throw new AppError("kubelet.reference", outcome.status.message, { retryable: true });
  return outcome.object;
}
