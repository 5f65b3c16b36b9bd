// Proves that the API server starts with envtest's flags, and which serving certificate --cert-dir gives it.
import { expect, test } from "vitest";
import { type ApiserverConfig, parseApiserverConfig } from "./config.ts";
import { ensureSelfSigned } from "./self-signed.ts";

const envtest = [
  "--allow-privileged=true",
  "--authorization-mode=RBAC",
  "--bind-address=127.0.0.1",
  "--cert-dir=/certs",
  "--client-ca-file=/certs/client-cert-auth-ca.crt",
  "--disable-admission-plugins=ServiceAccount",
  "--etcd-servers=http://127.0.0.1:2379",
  "--secure-port=6443",
  "--service-account-issuer=https://127.0.0.1:6443/",
  "--service-account-key-file=/certs/sa-signer.crt",
  "--service-account-signing-key-file=/certs/sa-signer.key",
  "--service-cluster-ip-range=10.0.0.0/24",
];

function configOf(...more: readonly string[]): ApiserverConfig {
  const parsed = parseApiserverConfig([...envtest, ...more], {});
  if (!parsed.ok) throw new Error(parsed.problems.join("; "));
  return parsed.config;
}

async function filesAfterStart(config: ApiserverConfig, before: object): Promise<object> {
  const files = new Map(Object.entries(before));
  await ensureSelfSigned(
    {
      exists: async (path) => files.has(path),
      write: (path, text) => files.set(path, text),
      create: async ({ hosts }) => ({ certificate: hosts.join(" "), key: "new" }),
    },
    config,
  );
  return Object.fromEntries(files);
}

test("the files in --cert-dir are served and kept", async () => {
  const config = configOf();
  expect(config.serving).toMatchObject({ certificate: "/certs/apiserver.crt", key: "/certs/apiserver.key" });
  const given = { "/certs/apiserver.crt": "theirs", "/certs/apiserver.key": "theirs" };
  expect(await filesAfterStart(config, given)).toEqual(given);
});

test("an empty --cert-dir gets a certificate for the server's addresses and names", async () => {
  expect(await filesAfterStart(configOf("--advertise-address=192.0.2.1"), {})).toEqual({
    "/certs/apiserver.crt":
      "192.0.2.1 127.0.0.1 10.0.0.1 localhost kubernetes kubernetes.default kubernetes.default.svc",
    "/certs/apiserver.key": "new",
  });
});

test("--tls-cert-file takes precedence", async () => {
  const config = configOf("--tls-cert-file=c", "--tls-private-key-file=k");
  expect(config.serving).toMatchObject({ certificate: "c", key: "k" });
  expect(await filesAfterStart(config, {})).toEqual({});
});
