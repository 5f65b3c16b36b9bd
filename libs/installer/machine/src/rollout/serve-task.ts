// The agent task that listens for the requests of a rollout, with the serving certificate that the machine has anyway.
import { createSecureContext } from "node:tls";
import { createNodeHttpServer } from "@keelson/adapters/http";
import { certificatesIn, textOf } from "@keelson/pki";
import type { HttpListener } from "@keelson/ports";
import { LivePair } from "@keelson/process";
import { digestsOf, findFlagFiles } from "../flag-files/find-files.ts";
import { machinePorts } from "../listeners.ts";
import { machinePki, trustedCas } from "../pki/shared-keys.ts";
import { readKubeletPair } from "../pki/worker-certificates.ts";
import { repeat } from "../repeat.ts";
import type { AgentContext, RunningTask } from "../task.ts";
import { prepareTimeoutMs, reloadEveryMs } from "./limits.ts";
import { requestHandler } from "./request-handler.ts";
import { pinCas } from "./pinned-cas.ts";

type Context = Pick<AgentContext, "files" | "settings" | "supervisor" | "describe">;
type Pair = { readonly certificate: string; readonly key: string };

const firstCertificatePollMs = 500;

export function serveRollouts(context: Context): RunningTask {
  const { files, settings, supervisor, describe } = context;
  const loadedFiles = digestsOf(findFlagFiles(settings.cluster.extraArgs));
  const handler = requestHandler({ files, supervisor, describe, name: settings.name, loadedFiles });
  let serving: { readonly tls: LivePair; readonly listener: HttpListener } | undefined;
  const close = async (): Promise<void> => {
    const listener = serving?.listener;
    serving = undefined;
    await listener?.close(0);
  };
  const task = repeat("listen for keelson upgrade --all", async (signal) => {
    const pair = servingPair(context);
    if (pair === undefined) return { againMs: firstCertificatePollMs };
    pinCas(files, settings.role === "store" ? undefined : pair.certificate);
    if (serving === undefined) {
      const address = `${settings.address}:${machinePorts.rollout}`;
      const tls = new LivePair(() => ({ ...(servingPair(context) ?? pair), ca: trustedCas(files) }));
      const options = { address, tls, uploadTimeoutMs: prepareTimeoutMs };
      serving = { tls, listener: await createNodeHttpServer().listen(options, handler) };
      if (signal.aborted) await close();
    } else if (pair.certificate !== serving.tls.certificate) {
      // A renewal writes the certificate and the key one after the other. In between this throws, and is tried again.
      createSecureContext({ cert: pair.certificate, key: pair.key });
      // New connections get the new certificate. Those of a rollout in progress stay open.
      serving.tls.reload();
    }
    return { againMs: reloadEveryMs };
  });
  return { warnings: task.warnings, stop: () => Promise.resolve(task.stop()).then(close) };
}

/** Undefined on a worker whose kubelet has no serving certificate yet. */
function servingPair({ files, settings: { role } }: Context): Pair | undefined {
  if (role === "worker") {
    const key = readKubeletPair(files, "kubelet-server");
    return key === undefined ? undefined : { certificate: certificatesIn(key).join(""), key };
  }
  const { certFile, keyFile } = machinePki(files).tls(role === "store" ? "store-server" : "kubelet-serving");
  const [certificate, key] = [textOf(certFile), textOf(keyFile)];
  return certificate === undefined || key === undefined ? undefined : { certificate, key };
}
