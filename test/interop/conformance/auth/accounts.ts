// Service accounts in pods: mounted tokens, and OIDC discovery of their issuer.
import assert from "node:assert/strict";
import type { Tests } from "../framework/suite.ts";
import { agnhost, shell } from "../framework/test-context.ts";

const mounted = "/var/run/secrets/kubernetes.io/serviceaccount";

/** The claims of a token, unverified. */
function claimsOf(token: string): Readonly<Record<string, unknown>> {
  return JSON.parse(Buffer.from(token.split(".")[1] ?? "", "base64url").toString()) as Record<string, unknown>;
}

function projectedToken(path: string, audience?: string) {
  const serviceAccountToken = { path, expirationSeconds: 3600, ...(audience !== undefined && { audience }) };
  return { name: "token", projected: { sources: [{ serviceAccountToken }] } };
}

export const tests: Tests = {
  "ServiceAccounts should mount an API token into pods": async (context) => {
    const script = `cd ${mounted}; cat namespace; echo; head -n 1 ca.crt; cat token; echo`;
    const { shell: output = "" } = await context.run({ containers: [shell(context, script)] });
    const [namespace, ca, token = ""] = output.split("\n");
    assert.equal(namespace, context.namespace);
    assert.equal(ca, "-----BEGIN CERTIFICATE-----");
    assert.equal(claimsOf(token)["sub"], `system:serviceaccount:${context.namespace}:default`);
  },

  "ServiceAccounts should mount projected service account token": async (context) => {
    const path = "/test-volume/token";
    const { agnhost: output = "" } = await context.run({
      containers: [
        agnhost(context, ["mounttest", `--file_perm=${path}`, `--file_content=${path}`], {
          volumeMounts: [{ name: "token", mountPath: "/test-volume" }],
        }),
      ],
      volumes: [projectedToken("token")],
    });
    const [mode, content = ""] = output.split("\n");
    assert.match(mode ?? "", /: -rw-r--r--$/);
    assert.equal(claimsOf(content)["sub"], `system:serviceaccount:${context.namespace}:default`);
  },

  "ServiceAccounts ServiceAccountIssuerDiscovery should support OIDC discovery of service account issuer": async (
    context,
  ) => {
    const flags = ["--token-path=/test-volume/token", "--audience=oidc-discovery-test"];
    // Its log goes to standard error, which is in the container's log too.
    const { agnhost: output = "" } = await context.run({
      containers: [
        agnhost(context, ["test-service-account-issuer-discovery", ...flags], {
          volumeMounts: [{ name: "token", mountPath: "/test-volume", readOnly: true }],
        }),
      ],
      volumes: [projectedToken("token", "oidc-discovery-test")],
    });
    assert.match(output, /OK: Got valid claims from token!/);
  },
};
