// Looks for keys of etcd's v2 API, which etcd 3.4 and 3.5 serve with --enable-v2. They are kept apart from the v3 keys, so
// an import leaves them behind.
import { createNodeHttpClient } from "@keelson/adapters/http";
import { createNodeNames } from "@keelson/adapters/node";
import { AppError, concatBytes, text } from "@keelson/base";
import { resolveTargets, type Target } from "@keelson/etcd-client";
import type { TlsMaterial } from "@keelson/ports";
import { readTls, type StoreAccess } from "./store-access.ts";

const timeoutMs = 3_000;
const namedKeysMax = 5;
const consequence = "They are not imported, and the store has no v2 API";

type V2Listing = { readonly node?: { readonly nodes?: readonly { readonly key?: string }[] } };

/** Returns a warning if a member serves v2 keys, or serves the v2 API and does not show whether it has any. */
export async function checkV2Keys(access: StoreAccess): Promise<string | undefined> {
  const files = readTls(access);
  const tls = Object.keys(files).length === 0 ? undefined : files;
  const targets = await resolveTargets({ endpoints: access.endpoints, tls, names: createNodeNames() });
  const warnings = await Promise.all(targets.map((target) => checkMember(target, files)));
  return warnings.find((warning) => warning !== undefined);
}

async function checkMember(
  { address, isSecure, serverName }: Target,
  tls: Partial<TlsMaterial>,
): Promise<string | undefined> {
  if (address.startsWith("unix:")) return undefined;
  const url = `${isSecure ? "https" : "http"}://${address}`;
  const origin = createNodeHttpClient().origin(url, isSecure ? { ...tls, serverName } : undefined);
  try {
    const { status, headers, body } = await origin.request({ method: "GET", target: "/v2/keys/", timeoutMs });
    if (status === 401) return `etcd serves its v2 API with authentication, and may have keys there. ${consequence}`;
    if (status !== 200 || headers["x-etcd-index"] === undefined) return undefined;
    const listing = JSON.parse(text(concatBytes(await Array.fromAsync(body)))) as V2Listing;
    const keys = listing.node?.nodes?.map(({ key }) => JSON.stringify(key)) ?? [];
    if (keys.length === 0) return undefined;
    return `etcd has keys of its v2 API, such as ${keys.slice(0, namedKeysMax).join(", ")}. ${consequence}`;
  } catch (error) {
    // This member is down, or the port serves only gRPC.
    if (!(error instanceof AppError)) throw error;
    return undefined;
  } finally {
    origin.close();
  }
}
