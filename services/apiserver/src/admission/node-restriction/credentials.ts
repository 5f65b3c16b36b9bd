// The credentials that a node may request: tokens and certificates for the pods it runs, and certificates in its own name.
import {
  childAt,
  isMirrorPod,
  type JsonObject,
  type KubeObject,
  notFound,
  objectsAt,
  requestIn,
  stringAt,
  stringsAt,
} from "@keelson/api";
import { resourceAttributes } from "@keelson/rest";
import type { Lookup } from "../../storage/lookup.ts";
import type { AdmissionRequest } from "../admission.ts";
import type { CheckContext, Verdict } from "./check.ts";
import { nodeOf } from "./pods.ts";

const kubeletSigners: ReadonlySet<string> = new Set([
  "kubernetes.io/kubelet-serving",
  "kubernetes.io/kube-apiserver-client-kubelet",
]);

export async function checkTokenRequest(request: AdmissionRequest, context: CheckContext): Promise<Verdict> {
  if (request.operation !== "CREATE" || request.subresource !== "token") return undefined;
  const ref = childAt(request.object, "spec", "boundObjectRef");
  const [name, uid] = [stringAt(ref, "name"), stringAt(ref, "uid")];
  if (stringAt(ref, "apiVersion") !== "v1" || stringAt(ref, "kind") !== "Pod" || name === "")
    return "node requested token not bound to a pod";
  if (uid === "") return "node requested token with a pod binding without a uid";
  const pod = await context.lookup.get(`/registry/pods/${request.namespace}/${name}`);
  if (pod === undefined) return notFound({ group: "", resource: "pods" }, name);
  if (pod.metadata.uid !== uid)
    return `the UID in the bound object reference (${uid}) does not match the UID in record. The object might have been deleted and then recreated`;
  if (nodeOf(pod) !== context.node) return "node requested token bound to a pod scheduled on a different node";
  return checkAudience(request, pod, context);
}

/** A token for another audience would let the node impersonate the pod to services that the pod never uses. */
async function checkAudience(request: AdmissionRequest, pod: KubeObject, context: CheckContext): Promise<Verdict> {
  const { user, namespace, name } = request;
  const [audience = "", ...more] = stringsAt(request.object, "spec", "audiences");
  if (more.length > 0) return "node may only request 0 or 1 audiences";
  for (const volume of objectsAt(pod, "spec", "volumes"))
    if ((await tokenRequestsOf(volume, pod, context.lookup)).some((one) => stringAt(one, "audience") === audience))
      return undefined;
  const verb = "request-serviceaccounts-token-audience";
  const attributes = resourceAttributes({ user, verb, group: "", version: "v1", resource: audience, namespace, name });
  if ((await context.authorizer.ask(attributes)).allowed) return undefined;
  return `audience ${JSON.stringify(audience)} not found in pod spec volume, ${user.name} is not authorized to request tokens for this audience`;
}

/** The tokens that a volume needs: projected ones, or those requested by its CSI driver. */
async function tokenRequestsOf(volume: JsonObject, pod: KubeObject, lookup: Lookup): Promise<readonly JsonObject[]> {
  const sources = objectsAt(volume, "projected", "sources");
  if (sources.length > 0)
    return sources.map((source) => childAt(source, "serviceAccountToken")).filter((token) => token !== undefined);
  const specOf = async (folder: string, name: string): Promise<JsonObject | undefined> =>
    name === "" ? undefined : childAt(await lookup.get(`/registry/${folder}/${name}`), "spec");
  const { name: podName = "", namespace = "" } = pod.metadata;
  const claimName =
    childAt(volume, "ephemeral") === undefined
      ? stringAt(volume, "persistentVolumeClaim", "claimName")
      : `${podName}-${stringAt(volume, "name")}`;
  const claim = await specOf(`persistentvolumeclaims/${namespace}`, claimName);
  const source = (await specOf("persistentvolumes", stringAt(claim, "volumeName"))) ?? volume;
  return objectsAt(await specOf("csidrivers", stringAt(source, "csi", "driver")), "tokenRequests");
}

export function checkCertificateRequest({ operation, object }: AdmissionRequest, { node }: CheckContext): Verdict {
  const spec = childAt(object, "spec");
  if (operation !== "CREATE" || !kubeletSigners.has(stringAt(spec, "signerName"))) return undefined;
  const own = `system:node:${node}`;
  const asked = requestIn(stringAt(spec, "request"));
  if (typeof asked === "string") return `unable to parse csr: ${asked}`;
  return asked.subject.commonName === own ? undefined : `can only create a node CSR with CN=${own}`;
}

export async function checkPodCertificateRequest(request: AdmissionRequest, context: CheckContext): Promise<Verdict> {
  const { operation, subresource, namespace, object } = request;
  const { node, who, lookup } = context;
  if (operation !== "CREATE" || subresource !== "") return `${who} can only create PodCertificateRequests`;
  const field = (name: string): string => stringAt(object, "spec", name);
  if (field("nodeName") !== node)
    return `PodCertificateRequest.Spec.NodeName=${JSON.stringify(field("nodeName"))}, which is not the requesting ${who}`;
  const pod = await lookup.get(`/registry/pods/${namespace}/${field("podName")}`);
  const podName = JSON.stringify(`${namespace}/${field("podName")}`);
  if (pod === undefined || nodeOf(pod) !== node) return `pod ${podName} is not running on ${who}`;
  if (isMirrorPod(pod)) return `pod ${podName} is a mirror pod`;
  const account = stringAt(pod, "spec", "serviceAccountName");
  const actual = {
    podUID: pod.metadata.uid,
    nodeUID: (await lookup.get(`/registry/minions/${node}`))?.metadata.uid,
    serviceAccountName: account,
    serviceAccountUID: (await lookup.get(`/registry/serviceaccounts/${namespace}/${account}`))?.metadata.uid,
  };
  const [wrong] = Object.entries(actual).find(([name, value]) => field(name) !== value) ?? [];
  if (wrong !== undefined) return `spec.${wrong} differs from that of the running pod ${podName}`;
  return checkSigner(request, pod, context);
}

/** A certificate of another signer would give the node an identity that the pod never asked for. */
async function checkSigner(request: AdmissionRequest, pod: KubeObject, context: CheckContext): Promise<Verdict> {
  const { user, namespace, object } = request;
  const signer = stringAt(object, "spec", "signerName");
  const sources = objectsAt(pod, "spec", "volumes").flatMap((volume) => objectsAt(volume, "projected", "sources"));
  if (sources.some((source) => stringAt(source, "podCertificate", "signerName") === signer)) return undefined;
  const attributes = resourceAttributes({
    user,
    verb: "request-serviceaccounts-podcertificate-signer",
    group: "certificates.k8s.io",
    version: "v1",
    // In an RBAC rule, a slash would begin a subresource.
    resource: signer.replaceAll("/", ":"),
    namespace,
    name: stringAt(pod, "spec", "serviceAccountName"),
  });
  if ((await context.authorizer.ask(attributes)).allowed) return undefined;
  return `pod "${namespace}/${pod.metadata.name}" does not mount a podCertificate projected volume for signer ${JSON.stringify(signer)}`;
}
