// When the keys of each JWT issuer were last fetched, and a hash of them. As upstream, an issuer is named by a hash.
import type { ApiserverWorld } from "../../world.ts";

/** `keys` is undefined if the fetch failed. */
export type RecordFetch = (issuerUrl: string, keys: readonly object[] | undefined) => void;

const prefix = "apiserver_authentication_jwt_authenticator_jwks_fetch_last";

export function createFetchRecorder({
  clock,
  sha256,
  telemetry: { metrics },
}: Pick<ApiserverWorld, "clock" | "sha256" | "telemetry">): RecordFetch {
  const keySets = new Map<string, string>();
  return (issuerUrl, keys) => {
    if (sha256 === undefined) return;
    const issuer = `sha256:${sha256(issuerUrl)}`;
    metrics
      .gauge(`${prefix}_timestamp_seconds`, "Time of the last fetch of an issuer's keys, by result.")
      .set(clock.wallMs() / 1000, { result: keys === undefined ? "failure" : "success", jwt_issuer_hash: issuer });
    if (keys === undefined) return;
    keySets.set(issuer, `sha256:${sha256(JSON.stringify(keys))}`);
    const info = metrics.gauge(`${prefix}_key_set_info`, "Hash of the keys that were last fetched from an issuer.");
    info.clear();
    for (const [known, hash] of keySets) info.set(1, { jwt_issuer_hash: known, hash });
  };
}
