// Creates a CertificateSigningRequest and waits without a time limit until it is approved and signed, since the node
// cannot work without it. The request is named after the key, so a restarted kubelet finds its earlier request.
import { type CertificateSigningRequest, resources } from "@keelson/api";
import { AppError, decodeBase64Loose, encodeBase64, strictText, utf8 } from "@keelson/base";
import type { ApiClient } from "@keelson/control";
import type { Logger, OwnCertificates, OwnNames, Scope } from "@keelson/ports";
import { certificateLookMs, certificateRetryMs } from "../limits.ts";

export type CertificateOrder = {
  readonly signerName: string;
  /** The usage besides `digital signature`: `client auth` or `server auth`. */
  readonly usage: string;
  readonly names: OwnNames;
  /** PEM. */
  readonly key: string;
};

export type RequestWorld = {
  readonly certificates: OwnCertificates;
  readonly logger: Logger;
  readonly scope: Scope;
  /** Returns the current client, since credentials may expire during the wait. */
  readonly client: () => Pick<ApiClient, "create" | "get">;
};

const type = resources.certificatesigningrequests;

/** The certificate as PEM; undefined when the scope stopped first. */
export async function requestCertificate(world: RequestWorld, order: CertificateOrder): Promise<string | undefined> {
  const { scope, logger } = world;
  const name = `node-csr-${world.certificates.keyId(order.key) ?? ""}`;
  let told = "";
  while (!scope.stopped) {
    const answer = await look(world, order, name);
    if (answer.certificate !== undefined) return answer.certificate;
    if (answer.why !== told) logger.log("info", "waiting for a certificate", { request: name, reason: answer.why });
    told = answer.why;
    await scope.sleep(answer.isPending ? certificateLookMs : certificateRetryMs);
  }
  return undefined;
}

type Answer = { readonly certificate?: string; readonly why: string; readonly isPending: boolean };

async function look({ certificates, client }: RequestWorld, order: CertificateOrder, name: string): Promise<Answer> {
  try {
    const found = await client().get<CertificateSigningRequest>(type, name);
    if (found.ok) return answerOf(found.object);
    if (found.status.code !== 404) return { why: found.status.message, isPending: false };
    const { signerName, usage, names, key } = order;
    const created = await client().create<CertificateSigningRequest>(type, {
      apiVersion: "certificates.k8s.io/v1",
      kind: "CertificateSigningRequest",
      metadata: { name },
      spec: {
        request: encodeBase64(utf8(await certificates.request(names, key))),
        signerName,
        usages: ["digital signature", usage],
      },
    });
    return created.ok ? answerOf(created.object) : { why: created.status.message, isPending: false };
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return { why: error.message, isPending: false };
  }
}

function answerOf({ status }: CertificateSigningRequest): Answer {
  const refusal = status?.conditions?.find(({ type: said }) => said === "Denied" || said === "Failed");
  if (refusal !== undefined)
    return { why: `the request was ${refusal.type.toLowerCase()}: ${refusal.message ?? ""}`, isPending: false };
  const bytes = status?.certificate === undefined ? undefined : decodeBase64Loose(status.certificate);
  const certificate = bytes === undefined ? undefined : strictText(bytes);
  return { ...(certificate === undefined ? {} : { certificate }), why: "it is not signed yet", isPending: true };
}
