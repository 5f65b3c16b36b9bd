// What the cluster of an incident talks to: a container runtime that runs the web server, a registry, and a webhook.
import { AppError, text, utf8 } from "@keelson/base";
import { podNameLabel } from "@keelson/pods";
import { type HttpClient, type HttpClientRequest, RpcError, rpcStatus, unary } from "@keelson/ports";
import { type HollowContainer, type HollowOptions, HollowRuntime } from "@keelson/service-hollow";
import { criv1 } from "@keelson/wire/external";
import type { Program } from "../../../../services/hollow/src/program/program.ts";
import { digestOf, missingImageMessage, normalizeImage } from "../../../../services/hollow/src/runtime/images.ts";
import { SimulatedProcess } from "../../../../services/hollow/src/runtime/process.ts";
import type { Cluster, ClusterSetup } from "../cluster.ts";
import { password, registry, serverPort, type Shape, webhookCa } from "./application.ts";
import { storedObject } from "./operator.ts";
import { exceedsMemory, type Server, startError, workError } from "./server.ts";

/** Failures that no change to the cluster causes. */
export type Outages = { registry: boolean; paymentProvider: boolean };

export function surroundingsOf(shape: Shape, outages: Outages): Pick<ClusterSetup, "runtimeOf" | "criOf" | "webhooks"> {
  return {
    runtimeOf: (options, cluster) => new ServerRuntime(options, { cluster, shape, outages }),
    criOf: (runtime) => [
      unary(criv1.ImageService.PullImage, async ({ image: spec, auth }) => {
        const image = spec?.image ?? "";
        const error = pullError(image, auth?.password, outages);
        if (error !== undefined) throw new RpcError(rpcStatus.unknown, error);
        runtime.images.add(normalizeImage(image));
        return { imageRef: digestOf(image) };
      }),
    ],
    webhooks: () => webhookServer,
  };
}

function pullError(image: string, secret: string | undefined, outages: Outages): string | undefined {
  if (!image.startsWith(registry)) return undefined;
  const failed = (why: string): string => missingImageMessage(image).replace(/[^ ]+: not found$/, why);
  if (outages.registry) return failed("failed to do request: dial tcp: i/o timeout");
  if (secret !== password) return failed("unexpected status from HEAD request: 401 Unauthorized");
  return /\/web:\d+(?:-rc)?$/.test(image) ? undefined : missingImageMessage(image);
}

type Setting = { readonly cluster: Cluster; readonly shape: Shape; readonly outages: Outages };

const checkEveryMs = 3_000;
const outOfMemory = 137;

class ServerRuntime extends HollowRuntime {
  readonly #setting: Setting;
  readonly #servers = new Map<string, Server>();
  readonly #errors = new Map<string, string>();

  constructor(options: HollowOptions, setting: Setting) {
    super(options);
    this.#setting = setting;
  }

  override startContainer(id: string, nowMs: number): void {
    super.startContainer(id, nowMs);
    const container = this.containers.get(id);
    if (container?.config.metadata?.name !== "web") return;
    const { cluster } = this.#setting;
    const { command, args, image, labels } = container.config;
    const pod = storedObject(cluster, "Pod", labels[podNameLabel] ?? "") ?? {};
    const server = { cluster, pod, args, image: image?.userSpecifiedImage ?? "", env: container.world.variables };
    this.#servers.set(id, server);
    container.process = new SimulatedProcess(this.#run(container, server), { nowMs, hasInput: false });
    if (command[0] === "/server") return;
    const message = `failed to create containerd task: exec: "${command[0]}": no such file or directory`;
    this.stopContainer(id, 0, nowMs);
    Object.assign(container, { exitCode: 128, reason: "StartError", message });
    throw new RpcError(rpcStatus.unknown, message);
  }

  override advance(nowMs: number): void {
    super.advance(nowMs);
    for (const [id, message] of this.#errors) {
      const isKilled = message === "";
      const said = this.#setting.shape.explainsExit ? message : "";
      Object.assign(this.containers.get(id) ?? {}, isKilled ? { reason: "OOMKilled" } : { message: said });
    }
    this.#errors.clear();
  }

  override exec(id: string, command: readonly string[], timeoutMs: number): ReturnType<HollowRuntime["exec"]> {
    const result = super.exec(id, command, timeoutMs);
    const server = this.#servers.get(id);
    if (server === undefined) return result;
    const isUp = command.at(-1) === String(serverPort) && (startError(server) ?? this.#workError(server)) === undefined;
    return { stdout: "", exitCode: isUp ? 0 : 1 };
  }

  *#run({ id }: HollowContainer, server: Server): Program {
    const { exitsOnError, hasReadinessProbe } = this.#setting.shape;
    const exit = (message: string): number => {
      this.#errors.set(id, message);
      return message === "" ? outOfMemory : 1;
    };
    const error = startError(server);
    yield { kind: "sleep", ms: 500 };
    if (error !== undefined) return exit(error);
    if (exceedsMemory(server)) return exit("");
    if (!exitsOnError && hasReadinessProbe) yield { kind: "forever" };
    for (;;) {
      const failure = this.#workError(server);
      if (failure !== undefined) return exit(failure);
      yield { kind: "sleep", ms: checkEveryMs };
    }
  }

  #workError(server: Server): string | undefined {
    if (this.#setting.outages.paymentProvider) return "the payment provider does not answer";
    return this.#setting.shape.ignoresDatabase === true ? undefined : workError(server);
  }
}

const brokenSidecar = { name: "agent", image: "public.example/agent:1", command: ["false"] };

/** Its path says what it does. */
const answers: Readonly<Record<string, object>> = {
  "/allow": { allowed: true },
  "/deny": { allowed: false, status: { message: "images must be signed" } },
  "/inject": {
    allowed: true,
    patchType: "JSONPatch",
    patch: btoa(JSON.stringify([{ op: "add", path: "/spec/containers/-", value: brokenSidecar }])),
  },
};

const webhookServer: HttpClient = {
  origin: (_url, tls) => {
    const request = async ({ target, body }: HttpClientRequest) => {
      if (tls?.ca !== webhookCa) throw new AppError("net.unreachable", "certificate signed by unknown authority");
      const { request: asked, ...review } = JSON.parse(text(body ?? new Uint8Array())) as { request: { uid: string } };
      const response = { uid: asked.uid, ...answers[target.split("?")[0] ?? ""] };
      async function* pieces(): AsyncGenerator<Uint8Array> {
        yield utf8(JSON.stringify({ ...review, response }));
      }
      return { status: 200, headers: { "content-type": "application/json" }, body: pieces(), cancel: () => undefined };
    };
    return { request, upgrade: () => Promise.reject(new Error("a webhook has no streams")), close: () => undefined };
  },
};
