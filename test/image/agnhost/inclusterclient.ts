// Calls the API server again and again with its pod's account; a hash in its log shows when the token changes.
import { createHash } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { parseFlags } from "./flags.ts";
import { errorText, log } from "./go-text.ts";
import { accountToken, apiServerUrl, getWithToken } from "./in-cluster.ts";

export async function run(args: readonly string[]): Promise<void> {
  const { flags } = parseFlags(args, { "poll-interval": 30 });
  log("started");
  const url = `${apiServerUrl()}/healthz`;
  for (;;) {
    await sleep(flags["poll-interval"] * 1000);
    log("calling /healthz");
    try {
      const token = accountToken();
      log(`authz_header=${createHash("sha256").update(`salt|Bearer ${token}`).digest("base64url")}`);
      await getWithToken(url, token);
    } catch (error) {
      log("status=failed");
      log(`error checking /healthz: ${errorText(error)}`);
    }
  }
}
