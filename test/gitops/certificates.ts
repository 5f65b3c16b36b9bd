// Compares `plan` and `why` with the real cert-manager. Its issuers here sign locally.
import type { JsonObject } from "@keelson/api";
import type { Report } from "@keelson/plan/report";
import { deployment, type Manifest, manifest, mounting } from "@keelson/plan/testing";
import type { Report as Diagnosis } from "@keelson/why/examine";
import { type Environment, type Outcome, stepMsMax } from "./environment.ts";

const issuer = (name: string, spec: JsonObject): Manifest => manifest("cert-manager.io/v1 Issuer", name, { spec });
const certificate = (name: string, issuerName: string): Manifest =>
  manifest("cert-manager.io/v1 Certificate", name, {
    spec: {
      commonName: name,
      isCA: name === "ca",
      secretName: `${name}-tls`,
      privateKey: { algorithm: "ECDSA" },
      issuerRef: { name: issuerName },
    },
  });

function outcome(title: string, { seen, expected }: { seen: string; expected: string }): Outcome {
  return { title, problems: seen === expected ? [] : [`"${seen}" instead of "${expected}"`] };
}

export async function* compareCertificates(environment: Environment): AsyncGenerator<Outcome> {
  environment.start("cert-manager-controller", [
    `--kubeconfig=${environment.upstream.kubeconfig}`,
    "--leader-elect=false",
    "--metrics-listen-address=127.0.0.1:9402",
    "--internal-healthz-listen-address=127.0.0.1:9403",
  ]);
  const applyAndWait = async (objects: readonly Manifest[], ...awaited: readonly string[]): Promise<void> => {
    await environment.apply(objects);
    await environment.kubectl("wait", `--timeout=${stepMsMax}ms`, ...awaited);
    await environment.upstream.rest();
  };
  const causes = async (): Promise<string> => {
    const { problems } = await environment.keelson<Diagnosis>("why", "-n", "default", "--logs=false");
    return problems.map(({ reason, object }) => `${reason} ${object}`).join("; ");
  };

  const site = [
    issuer("self", { selfSigned: {} }),
    certificate("web", "self"),
    deployment("web", 1, mounting({ secret: { secretName: "web-tls" } })),
  ];
  const { grade } = await environment.keelson<Report>("plan", "-f", environment.fileOf(site));
  await applyAndWait(site, "--for=create", "secret/web-tls");
  yield outcome("a Secret that a new Certificate brings is no harm", { seen: grade, expected: "unknown" });
  yield outcome("an issued Certificate is no problem", { seen: await causes(), expected: "" });

  const clients = [
    issuer("private", { ca: { secretName: "ca-tls" } }),
    ...["a", "b", "c"].map((name) => certificate(name, "private")),
  ];
  await applyAndWait(clients, "--for=condition=Ready=False", "issuer/private", "certificate/c");
  yield outcome("three Certificates whose Issuer lacks its key are one problem", {
    seen: await causes(),
    expected: "NotFound secret/ca-tls",
  });

  await applyAndWait([certificate("ca", "self")], "--for=condition=Ready", "certificates", "--all");
  yield outcome("with the key, the problem is over", { seen: await causes(), expected: "" });
}
