// Proves over real TLS that the kubelet API follows the files of its serving certificate and its client CA.
import { execFileSync } from "node:child_process";
import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { get } from "node:https";
import { tmpdir } from "node:os";
import type { TLSSocket } from "node:tls";
import { createNodeHttpServer } from "@keelson/adapters/http";
import { createNodeSecrets, readTextFile } from "@keelson/adapters/node";
import { createScope } from "@keelson/process";
import { createVirtualClock, silentTelemetry } from "@keelson/sim";
import { expect, onTestFinished, test } from "vitest";
import { parseKubeletConfig } from "../config.ts";
import { type CredentialsWorld, openCredentials } from "./credentials.ts";

test("the kubelet reloads its client CA and its serving certificate", async () => {
  const folder = mkdtempSync(`${tmpdir()}/keelson-credentials-`);
  onTestFinished(() => rmSync(folder, { recursive: true }));
  // Each certificate is its own CA, and serves as both the server's and a client's.
  for (const name of ["old", "new"]) {
    const words = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=${name} -keyout ${name}.key -out ${name}.crt`;
    execFileSync("openssl", words.split(" "), { cwd: folder, stdio: "ignore" });
  }
  const install = (name: string): void => {
    for (const [from, to] of Object.entries({ crt: "serving.crt", key: "serving.key" }))
      copyFileSync(`${folder}/${name}.${from}`, `${folder}/${to}`);
    copyFileSync(`${folder}/${name}.crt`, `${folder}/ca.crt`);
  };
  install("old");
  const kubeconfig = {
    "current-context": "c",
    contexts: [{ name: "c", context: { cluster: "c", user: "u" } }],
    clusters: [{ name: "c", cluster: { server: "https://127.0.0.1:1" } }],
    users: [{ name: "u", user: { token: "t" } }],
  };
  writeFileSync(`${folder}/kubeconfig`, JSON.stringify(kubeconfig));
  const files = {
    kubeconfig: "kubeconfig",
    "tls-cert-file": "serving.crt",
    "tls-private-key-file": "serving.key",
    "client-ca-file": "ca.crt",
  };
  const parsed = parseKubeletConfig(
    Object.entries(files).map(([flag, name]) => `--${flag}=${folder}/${name}`),
    {},
  );
  if (!parsed.ok) throw new Error(parsed.problems.join("; "));
  const clock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
  const scope = createScope("test", { clock, onFailure: () => undefined });
  const world = { clock, scope, telemetry: silentTelemetry, secrets: createNodeSecrets(), readFile: readTextFile };
  const { serving } = await openCredentials(world as unknown as CredentialsWorld, parsed.config, "n1");
  const listener = await createNodeHttpServer().listen(
    { address: "127.0.0.1:0", tls: serving },
    async (request, response) => {
      response.head(request.clientCertificate === undefined ? 401 : 200, {});
      response.end();
    },
  );
  onTestFinished(() => listener.close(0));
  /** The server's name if it accepts this client's certificate. */
  const greet = (name: string) =>
    new Promise<unknown>((resolve) => {
      const own = { cert: readTextFile(`${folder}/${name}.crt`), key: readTextFile(`${folder}/${name}.key`) };
      get(`https://${listener.address}/`, { ...own, agent: false, rejectUnauthorized: false }, (response) => {
        resolve(
          response.statusCode === 200 ? (response.socket as TLSSocket).getPeerCertificate().subject.CN : "refused",
        );
        response.resume();
      }).on("error", () => resolve("refused"));
    });
  expect([await greet("old"), await greet("new")]).toEqual(["old", "refused"]);
  install("new");
  await clock.advance(60_000);
  expect([await greet("old"), await greet("new")]).toEqual(["refused", "new"]);
  await scope.stop();
});
