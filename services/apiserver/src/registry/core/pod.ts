// Pods: their subresources, and the reduced pods that pod networks see.
import { badRequest, childAt, type KubeObject, numberAt, objectsAt, stringAt } from "@keelson/api";
import { first, type ProxyName } from "@keelson/rest";
import { outlineForKubectlLogs, storedPodLog } from "../../logs/stored-pod-log.ts";
import type { Outcome } from "../../outcome.ts";
import { type Answer, answerFailure } from "../../request/answer.ts";
import type { RequestContext } from "../../request/request-context.ts";
import { get, type GetParts, readObjectOf } from "../../rest/get.ts";
import type { Handler, KindHandlers, KindHooks } from "../../rest/kind-hooks.ts";
import { type Backend, backendAt } from "../../rest/proxy-backend.ts";
import { proxyHandler, type ProxyParts } from "../../rest/proxy.ts";
import { binding, type BindingParts } from "./pod/binding.ts";
import { eviction, type EvictionParts } from "./pod/eviction.ts";
import { type LogParts, sendLogs } from "./pod/log.ts";
import { checkLogOptions } from "./pod/log-options.ts";
import { redactionFor } from "./pod/redaction.ts";
import { connectStreams, type StreamsParts } from "./pod/streams.ts";

export const podHooks: KindHooks = { redactionFor, returnsDeleted: true };

type ThroughKubelet = GetParts & LogParts & StreamsParts;

export const podHandlers: KindHandlers<BindingParts & EvictionParts & ProxyParts & ThroughKubelet> = {
  verbs: {
    get: async (parts, context, kind) => {
      const answer = await get(parts, context, kind);
      return (isNotFound(answer) ? await outlineForKubectlLogs(parts, context) : undefined) ?? answer;
    },
  },
  actions: { binding, eviction },
  subresources: {
    log: async (parts, context, kind) => {
      const refused = checkLogOptions(context.query, context.info.name);
      if (refused !== undefined) return answerFailure(refused);
      const answer = await withPod(sendLogs)(parts, context, kind);
      if (!isNotFound(answer) || answer.status.details?.kind !== "pods") return answer;
      const wanted = { uid: "", container: first(context.query, "container"), reason: "the pod has been deleted" };
      return (await storedPodLog(parts, context, wanted)) ?? answer;
    },
    exec: withPod((parts, context, pod) => connectStreams(parts, context, pod, "exec")),
    attach: withPod((parts, context, pod) => connectStreams(parts, context, pod, "attach")),
    portforward: withPod((parts, context, pod) => connectStreams(parts, context, pod, "portforward")),
    proxy: proxyHandler(podBackend),
  },
};

function isNotFound(answer: Answer): answer is Answer & { readonly kind: "failure" } {
  return answer.kind === "failure" && answer.status.code === 404;
}

function withPod(
  serve: (parts: ThroughKubelet, context: RequestContext, pod: KubeObject) => Promise<Answer>,
): Handler<ThroughKubelet> {
  return async (parts, context, kind) => {
    const pod = await readObjectOf(parts, context, kind);
    return pod.ok ? serve(parts, context, pod.value) : answerFailure(pod.status);
  };
}

function podBackend({ objects }: ProxyParts, pod: KubeObject, { scheme, port }: ProxyName): Outcome<Backend> {
  const spec = childAt(pod, "spec");
  const ports = objectsAt(spec, "containers").flatMap((container) => objectsAt(container, "ports"));
  const first = numberAt(ports[0], "containerPort");
  const address = stringAt(pod, "status", "podIP");
  if (address === "") return { ok: false, status: badRequest("address not allowed") };
  const where = { address, port: port === "" ? String(first ?? "") : port, nodeName: stringAt(spec, "nodeName") };
  return backendAt(objects, scheme, where);
}
