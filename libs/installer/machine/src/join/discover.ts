// Token-based discovery: a joining machine fetches the cluster's CA from an address, and verifies it by the CA's hash
// or by a signature made with the bootstrap token.
import { createHmac, timingSafeEqual } from "node:crypto";
import { request } from "node:https";
import { setTimeout as sleep } from "node:timers/promises";
import type { ConfigMap } from "@keelson/api";
import { AppError, isRecord, jsonFields, messageOf, tryParseJson } from "@keelson/base";
import { certificatesIn } from "@keelson/pki";
import { parseYaml } from "@keelson/process/yaml";
import { Deadline } from "@keelson/supervisor";
import { type JoinToken, textOfToken } from "../api/join-token.ts";
import { authorityHash } from "../pki/authority-hash.ts";

const timeoutMs = 30_000;
/** How long to retry a server that is starting or has just lost a peer. */
const retryLimitMs = 30_000;
const pauseMs = 500;
const answerBytesMax = 1 << 20;

export type Discovery = {
  /** `https://host:port`. */
  readonly server: string;
  readonly ca: string;
  /** Whether the cluster has a valid token with this ID. */
  readonly knowsTokenId: boolean;
};

/** Throws AppError `machine.not-found` or `machine.not-genuine`. */
export async function discover(endpoint: string, token: JoinToken, hashes: readonly string[]): Promise<Discovery> {
  const { data = {} } = await clusterInfo(endpoint);
  const text = data["kubeconfig"] ?? "";
  const server = `https://${endpoint}`;
  const ca = caInClusterInfo(text);
  const signature = data[`jws-kubeconfig-${token.id}`];
  const knowsTokenId = signature !== undefined;
  if (hashes.length > 0) {
    // During a CA rotation the bundle has two CAs. Only the pinned one is trusted, until a server verified with it
    // returns the same bundle.
    const all = certificatesIn(ca);
    const named = all.filter((one) => hashes.some((hash) => hash.toLowerCase() === authorityHash(one)));
    if (named.length === 0)
      throw new AppError(
        "machine.not-genuine",
        `the CA of the cluster at ${endpoint} does not match --discovery-token-ca-cert-hash: it has ${all.map(authorityHash).join(", ")}; the server may be an impostor`,
      );
    const known = await clusterInfo(endpoint, named.join("\n"));
    return { server, ca: caInClusterInfo(known.data?.["kubeconfig"] ?? ""), knowsTokenId };
  }
  if (!isSigned(text, signature, token)) {
    throw new AppError(
      "machine.not-genuine",
      `the cluster at ${endpoint} does not know the token ${token.id}: it has expired or is mistyped`,
    );
  }
  return { server, ca, knowsTokenId };
}

/** The kubeconfig in cluster-info has a cluster entry but no user. */
function caInClusterInfo(kubeconfig: string): string {
  const { clusters } = parseYaml(kubeconfig) as { readonly clusters?: readonly Named[] };
  const data = clusters?.[0]?.cluster?.["certificate-authority-data"] ?? "";
  return Buffer.from(data, "base64").toString("utf8");
}

type Named = { readonly cluster?: Readonly<Record<string, string>> };

/** Verifies a detached JSON Web Signature: HS256 with the token as the key. */
export function isSigned(text: string, signature: string | undefined, token: JoinToken): boolean {
  const [header = "", nothing, proof = ""] = (signature ?? "").split(".");
  if (nothing !== "" || proof === "") return false;
  const { alg, kid } = jsonFields(Buffer.from(header, "base64url").toString("utf8"));
  if (alg !== "HS256" || kid !== token.id) return false;
  const content = Buffer.from(text).toString("base64url");
  const wanted = createHmac("sha256", textOfToken(token).split(".")[1] ?? "")
    .update(`${header}.${content}`)
    .digest();
  const given = Buffer.from(proof, "base64url");
  return given.length === wanted.length && timingSafeEqual(given, wanted);
}

/** Without `ca` the server is not verified, so the caller must verify the result. */
async function clusterInfo(endpoint: string, ca?: string): Promise<ConfigMap> {
  const deadline = new Deadline(retryLimitMs);
  for (;;) {
    try {
      return await askForInfo(endpoint, ca);
    } catch (error) {
      if (!(error instanceof AppError) || !error.retryable || deadline.hasPassed()) throw error;
      await sleep(pauseMs);
    }
  }
}

function askForInfo(endpoint: string, ca?: string): Promise<ConfigMap> {
  const path = "/api/v1/namespaces/kube-public/configmaps/cluster-info";
  const trust = ca === undefined ? { rejectUnauthorized: false } : { ca };
  return new Promise((resolve, reject) => {
    const fail = (why: string, retryable = false): void => {
      call.destroy();
      reject(new AppError("machine.not-found", `no cluster at ${endpoint}: ${why}`, { retryable }));
    };
    const call = request(`https://${endpoint}${path}`, { ...trust, agent: false }, (response) => {
      const parts: Buffer[] = [];
      let bytes = 0;
      response.on("data", (part: Buffer) => {
        bytes += part.length;
        parts.push(part);
        if (bytes > answerBytesMax) fail("the response is too large");
      });
      response.on("end", () => {
        if (response.statusCode !== 200)
          return fail(`it responded with status ${response.statusCode}`, (response.statusCode ?? 0) >= 500);
        const answer = tryParseJson(Buffer.concat(parts).toString("utf8"));
        if (!isRecord(answer)) fail("the server is not an API server");
        else resolve(answer as ConfigMap);
      });
    });
    call.setTimeout(timeoutMs, () => fail("it does not respond", true));
    call.on("error", (error) => fail(messageOf(error), isTransient(error)));
    call.end();
  });
}

/** Unknown host names and certificate errors are permanent. */
function isTransient(error: Error & { readonly code?: string }): boolean {
  return ["ECONNREFUSED", "ECONNRESET", "EHOSTUNREACH", "ETIMEDOUT"].includes(error.code ?? "");
}
