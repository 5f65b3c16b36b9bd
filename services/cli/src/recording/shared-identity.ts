// Lets a viewer find out whether a shared recording is of its cluster, before it sends that cluster's token there.
// The recorder answers without authentication, so it gives only digests of the identity, salted by the viewer.
// This guards against a wrong URL or context. A recorder's administrator is trusted with the tokens in any case.
import { randomBytes } from "node:crypto";
import { createNodeHttpClient } from "@keelson/adapters/http";
import { createNodeClock, productVersion, sha256Hex } from "@keelson/adapters/node";
import { type JsonObject, textAt } from "@keelson/api";
import { AppError } from "@keelson/base";
import { type ApiClient, type ClientConfig, createApiClient } from "@keelson/control";
import type { ClusterIdentity } from "@keelson/history";
import { describeCluster, isSameCluster, readIdentity } from "@keelson/recorder";

/** Its query is the salt. */
export const identityPath = "/recorded-cluster";

/** The identity with a digest in place of each value. The namespace keeps its name, so that a viewer can get it. */
export function digestsOf({ server, ca, uid, namespace }: ClusterIdentity, salt: string): ClusterIdentity {
  const digest = (value: string): string => sha256Hex(`${salt}\n${value}`);
  return {
    server: digest(server),
    ca: ca && digest(ca),
    uid: uid && digest(uid),
    namespace: namespace && { name: namespace.name, uid: digest(namespace.uid) },
  };
}

export type SharedRecording = {
  /** The recorder's address and CA, without credentials. */
  readonly recorder: ClientConfig;
  readonly cluster: ClientConfig;
  /** The user has chosen the cluster with a flag, and not left it to the current context. */
  readonly isNamed: boolean;
};

/** Rejects with AppError `record.other-cluster` unless the cluster's token may be sent to the recorder. */
export async function requireOwnRecording({ recorder, cluster, isNamed }: SharedRecording): Promise<void> {
  const salt = randomBytes(16).toString("hex");
  const answer = await withClient(recorder, (client) => client.read(`${identityPath}?${salt}`));
  const refuse = (problem: string): AppError =>
    new AppError("record.other-cluster", `${recorder.servers[0]} ${problem}. Your token was not sent`);
  if (!answer.ok) throw refuse(`does not say which cluster it records (${answer.status.code})`);
  const recorded = identityIn(answer.object as JsonObject);
  const found = await readClusterIdentity(cluster, recorded.namespace?.name);
  if (!isSameCluster(recorded, digestsOf(found, salt), { hasOtherAddress: true })) {
    const areUidsKnown = recorded.uid !== undefined && found.uid !== undefined;
    if (areUidsKnown) throw refuse(`records another cluster than ${describeCluster(found)}: choose it with --context`);
    if (!isNamed) throw refuse(`is not known to record ${describeCluster(found)}: if it does, say so with --context`);
  }
}

/** Rejects like `readIdentity`. */
export function readClusterIdentity(config: ClientConfig, namespace: string | undefined): Promise<ClusterIdentity> {
  return withClient(config, (client) => readIdentity({ client, config, namespace, sha256: sha256Hex }));
}

function identityIn(answer: JsonObject): ClusterIdentity {
  const name = textAt(answer, "namespace", "name");
  return {
    server: textAt(answer, "server"),
    ca: textAt(answer, "ca") || undefined,
    uid: textAt(answer, "uid") || undefined,
    namespace: name === "" ? undefined : { name, uid: textAt(answer, "namespace", "uid") },
  };
}

async function withClient<T>(config: ClientConfig, use: (client: ApiClient) => Promise<T>): Promise<T> {
  const userAgent = `keelson/${productVersion}`;
  const client = createApiClient({ http: createNodeHttpClient(), clock: createNodeClock(), config, userAgent });
  try {
    return await use(client);
  } finally {
    client.close();
  }
}
