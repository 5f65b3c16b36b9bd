// The certificate, keys and tokens of one test cluster.
import { generateKeyPairSync, randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { createSelfSigned } from "@keelson/adapters/self-signed";
import { type ComponentName, userNames } from "@keelson/envtest/components";
import type { UserInfo } from "@keelson/rest";
import { accessFile, type ClusterAccess } from "../contract.ts";
import { certificateValidMs } from "./limits.ts";

export type User = ComponentName | "admin";

export type Credentials = {
  /** The serving certificate, which is its own CA. */
  readonly ca: string;
  readonly tokenOf: (user: User) => string;
  readonly users: ReadonlyMap<string, UserInfo>;
  /** The flags that give the API server its certificate and keys. */
  readonly flags: readonly string[];
};

export const adminName = "admin";

export function createCredentials(directory: string): Credentials {
  const hosts = ["127.0.0.1", "localhost"];
  const serving = createSelfSigned({ organization: "keelson-test-cluster", hosts, validMs: certificateValidMs });
  const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const files = {
    "tls-cert-file": serving.certificate,
    "tls-private-key-file": serving.key,
    "service-account-signing-key-file": privateKey.export({ type: "pkcs8", format: "pem" }),
  };
  const secret = randomBytes(32).toString("hex");
  const tokenOf = (user: string): string => `${secret}.${user}`;
  return {
    ca: serving.certificate,
    tokenOf,
    users: new Map(
      Object.entries({ ...userNames, admin: adminName }).map(([user, name]) => [
        tokenOf(user),
        { name, uid: "", groups: ["system:masters"], extra: {} },
      ]),
    ),
    flags: Object.entries(files).map(([flag, pem]) => {
      const path = join(directory, flag.replace(/-file$/, ".pem"));
      writeFileSync(path, pem, { mode: 0o600 });
      return `--${flag}=${path}`;
    }),
  };
}

/** Writes the kubeconfig, as JSON so that any language reads it without a library, and the access file. */
export function writeAccess(directory: string, access: ClusterAccess): void {
  const name = "keelson-test-cluster";
  const cluster = { server: access.server, "certificate-authority-data": btoa(access.ca) };
  const kubeconfig = {
    apiVersion: "v1",
    kind: "Config",
    "current-context": name,
    clusters: [{ name, cluster }],
    contexts: [{ name, context: { cluster: name, user: adminName, namespace: "default" } }],
    users: [{ name: adminName, user: { token: access.token } }],
  };
  writeFileSync(access.kubeconfig, `${JSON.stringify(kubeconfig, undefined, 2)}\n`, { mode: 0o600 });
  writeFileSync(join(directory, accessFile), JSON.stringify(access), { mode: 0o600 });
}
