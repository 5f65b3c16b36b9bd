// Upstream's control plane: etcd, kube-apiserver, kube-controller-manager and kube-scheduler, with one administrator.
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { type MachineNetwork, perFamily } from "../../../libs/installer/local/src/machines/machine-network.ts";
import { connectApi } from "../../interop/conformance/framework/api.ts";
import { eventually } from "../../e2e/local-cluster.ts";
import { featureGatesFlag } from "./feature-gates.ts";
import type { Programs } from "./programs.ts";

export const startLimitMs = 180_000;

/** Returns the path of the administrator's kubeconfig, once the API server is ready. */
export async function startControlPlane(
  directory: string,
  {
    network,
    programs,
    apiserverFlags = [],
  }: {
    readonly network: MachineNetwork;
    readonly programs: Programs;
    readonly apiserverFlags?: readonly string[] | undefined;
  },
): Promise<string> {
  const kubeconfig = writeCredentials(directory, network);
  programs.start("etcd", ["etcd", "--data-dir=etcd"]);
  programs.start("kube-apiserver", [
    "kube-apiserver",
    "--etcd-servers=http://127.0.0.1:2379",
    `--advertise-address=${network.families[0].gateway}`,
    "--tls-cert-file=tls.crt",
    "--tls-private-key-file=tls.key",
    "--token-auth-file=tokens.csv",
    "--authorization-mode=Node,RBAC",
    "--allow-privileged",
    "--runtime-config=certificates.k8s.io/v1beta1=true,certificates.k8s.io/v1alpha1/podcertificaterequests=true",
    featureGatesFlag,
    `--service-cluster-ip-range=${perFamily(network, ({ serviceCidr }) => serviceCidr)}`,
    "--service-account-issuer=https://kubernetes.default.svc.cluster.local",
    "--service-account-key-file=tls.crt",
    "--service-account-signing-key-file=tls.key",
    "--kubelet-preferred-address-types=InternalIP",
    ...apiserverFlags,
  ]);
  const api = connectApi(kubeconfig);
  await eventually("kube-apiserver", () => api.text("/readyz"), startLimitMs).finally(api.close);
  // The default rate limits would make concurrent scenarios wait for each other.
  const client = [`--kubeconfig=${kubeconfig}`, "--kube-api-qps=1000", "--kube-api-burst=1000", featureGatesFlag];
  const alone = ["--leader-elect=false", "--secure-port=0"];
  const keys = ["--root-ca-file=tls.crt", "--service-account-private-key-file=tls.key"];
  programs.start("kube-controller-manager", ["kube-controller-manager", ...client, ...alone, ...keys]);
  programs.start("kube-scheduler", ["kube-scheduler", ...client, ...alone]);
  return kubeconfig;
}

/** One self-signed certificate serves the API and signs service account tokens. */
function writeCredentials(directory: string, { gateway, families }: MachineNetwork): string {
  const names = `IP:${gateway},IP:${families[0].apiServiceAddress},DNS:kubernetes.default.svc,DNS:kubernetes.default.svc.cluster.local`;
  const request = "req -x509 -newkey rsa:2048 -nodes -days 30 -subj /CN=upstream -keyout tls.key -out tls.crt";
  execFileSync("openssl", [...request.split(" "), "-addext", `subjectAltName=${names}`], {
    cwd: directory,
    stdio: "ignore",
  });
  const token = randomBytes(16).toString("hex");
  writeFileSync(join(directory, "tokens.csv"), `${token},admin,1,system:masters\n`);
  const cluster = { server: `https://${gateway}:6443`, "certificate-authority": join(directory, "tls.crt") };
  const config = {
    apiVersion: "v1",
    kind: "Config",
    "current-context": "upstream",
    contexts: [{ name: "upstream", context: { cluster: "upstream", user: "admin" } }],
    clusters: [{ name: "upstream", cluster }],
    users: [{ name: "admin", user: { token } }],
  };
  const path = join(directory, "kubeconfig");
  writeFileSync(path, JSON.stringify(config));
  return path;
}
