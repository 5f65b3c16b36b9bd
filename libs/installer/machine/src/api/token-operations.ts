// Creating and deleting join tokens. Everything is checked before the first write, so that a rejected command changes nothing.
import { bootstrapTokenOf, keyOf, type Secret } from "@keelson/api";
import { AppError } from "@keelson/base";
import type { ApiClient } from "@keelson/control";
import type { MachineFiles } from "../files.ts";
import { refused } from "./api-access.ts";
import { type JoinToken, tokenSecret, type TokenTerms, tokenType } from "./join-token.ts";
import { sharedSecret, uploadCerts } from "./shared-secrets.ts";

const knownUsages = ["authentication", "signing"];

export type TokenRequest = TokenTerms & {
  readonly token: JoinToken;
  /** With it the control plane's shared keys are uploaded as well. */
  readonly certificateKey: string | undefined;
  readonly nowMs: number;
};

/** Throws AppError `machine.bad-token`, `machine.bad-key` or `machine.refused`. */
export async function createToken(client: ApiClient, files: MachineFiles, request: TokenRequest): Promise<void> {
  const { token, certificateKey, nowMs } = request;
  const secret = tokenSecret(token, request);
  const problem = problemOf(request, secret);
  if (problem !== undefined) throw new AppError("machine.bad-token", problem);
  // Throws for a malformed key and for a missing file.
  if (certificateKey !== undefined) sharedSecret(files, certificateKey);
  const created = await client.create(tokenType, secret);
  if (!created.ok && created.status.reason === "AlreadyExists")
    throw new AppError(
      "machine.bad-token",
      `token ${token.id} exists already; keelson token delete ${token.id} deletes it`,
    );
  if (!created.ok) throw refused(`token ${token.id}`, created.status);
  if (certificateKey === undefined) return;
  try {
    await uploadCerts(client, files, certificateKey, nowMs);
  } catch (error) {
    await client.delete(tokenType, keyOf(secret), { uid: created.object.metadata.uid });
    throw error;
  }
}

function problemOf(
  { usages = knownUsages, groups = [], expiresMs, nowMs }: TokenRequest,
  secret: Secret,
): string | undefined {
  const usage = usages.find((one) => !knownUsages.includes(one));
  if (usage !== undefined) return `a token's usages are ${knownUsages.join(" and ")}, not ${JSON.stringify(usage)}`;
  if (groups.length > 0 && !usages.includes("authentication")) return "groups need the usage authentication";
  if (expiresMs !== undefined && expiresMs <= nowMs) return "a token's time to live must not be negative";
  const data = { "auth-extra-groups": Buffer.from(groups.join(",")).toString("base64") };
  if (bootstrapTokenOf({ ...secret, data })?.groups !== undefined) return undefined;
  return `a token's groups look like system:bootstrappers:NAME in lower case, not like ${JSON.stringify(groups.join(","))}`;
}

/** Takes IDs or whole tokens, and returns the IDs. Throws AppError `machine.bad-token` or `machine.refused`. */
export async function deleteTokens(client: ApiClient, tokens: readonly string[]): Promise<readonly string[]> {
  const ids = [...new Set(tokens.map(idOf))];
  const keyFor = (id: string): string => `kube-system/bootstrap-token-${id}`;
  for (const id of ids) {
    const found = await client.get(tokenType, keyFor(id));
    if (!found.ok && found.status.code === 404)
      throw new AppError("machine.bad-token", `there is no token ${id}; keelson token list shows those that exist`);
    if (!found.ok) throw refused(`token ${id}`, found.status);
  }
  for (const id of ids) {
    const deleted = await client.delete(tokenType, keyFor(id));
    if (!deleted.ok && deleted.status.code !== 404) throw refused(`to delete token ${id}`, deleted.status);
  }
  return ids;
}

function idOf(text: string): string {
  const id = /^([a-z0-9]{6})(\.[a-z0-9]{16})?$/.exec(text.trim())?.[1];
  if (id !== undefined) return id;
  throw new AppError("machine.bad-token", `a token's ID looks like abcdef, not like ${JSON.stringify(text)}`);
}
