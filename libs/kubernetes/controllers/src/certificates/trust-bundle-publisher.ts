// Publishes the CAs that verify the API servers as the one ClusterTrustBundle of the signer
// kubernetes.io/kube-apiserver-serving. The name depends on the content, so a CA rotation replaces the object.
import {
  type Action,
  changed,
  type ControllerSpec,
  type ObjectView,
  parseCertificate,
  type Plan,
  resources,
  trigger,
} from "@keelson/api";
import { fnv32, pemBlocks, pemCertificates, utf8 } from "@keelson/base";
import { updateOf } from "../shared/update.ts";

const type = resources.clustertrustbundles;
const signerName = "kubernetes.io/kube-apiserver-serving";
/** How often the CA file is compared with the bundle. */
const checkMs = 10_000;

/** `rootCa` is PEM, or a function that returns the current PEM. */
export function trustBundlePublisher(rootCa: string | (() => string)): ControllerSpec {
  return {
    name: "kube-apiserver-serving-clustertrustbundle-publisher",
    component: "clustertrustbundle-publisher",
    triggers: [
      trigger(type, (change) => (changed(change).spec.signerName === signerName ? [signerName] : [])),
      // This namespace always exists, so it causes the first reconciliation.
      trigger(resources.namespaces, ({ key }) => (key === "kube-system" ? [signerName] : [])),
    ],
    plan: (view, _key, { nowMs }) => ({
      ...planBundle(view, anchorsIn(typeof rootCa === "string" ? rootCa : rootCa())),
      wakeAtMs: nowMs + checkMs,
    }),
  };
}

/** The distinct CA certificates, since a bundle may hold nothing else. */
function anchorsIn(pem: string): string {
  const isCa = (certificate: string): boolean =>
    pemBlocks(certificate).some(({ bytes }) => parseCertificate(bytes)?.isCa);
  return [...new Set(pemCertificates(pem))].filter(isCa).join("");
}

function planBundle(view: ObjectView, trustBundle: string): Plan {
  if (trustBundle === "") return { steps: [], why: "" };
  const name = `${signerName.replace("/", ":")}:${fnv32(utf8(trustBundle)).toString(16).padStart(8, "0")}`;
  const spec = { signerName, trustBundle };
  const current = view.get(type, name);
  const object = { apiVersion: "certificates.k8s.io/v1", kind: "ClusterTrustBundle", metadata: { name }, spec };
  const writes: Action[] = [];
  if (current === undefined) writes.push({ verb: "create", type, object });
  else if (current.spec.trustBundle !== trustBundle) writes.push(updateOf(type, { ...current, spec }));
  const deletes = view
    .list(type)
    .filter(
      (other) =>
        other.spec.signerName === signerName &&
        other.metadata.name !== name &&
        other.metadata.deletionTimestamp === undefined,
    )
    .map(({ metadata }): Action => ({ verb: "delete", type, key: metadata.name ?? "", uid: metadata.uid }));
  const steps = [writes, deletes].filter((step) => step.length > 0);
  return { steps, why: steps.length > 0 ? "the published bundles differ from the API servers' CAs" : "" };
}
