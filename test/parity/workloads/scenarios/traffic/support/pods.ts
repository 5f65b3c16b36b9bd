// Pods that serve and pods that ask. All use the small busybox image.
import type { Container, Pod, PodSpec } from "@keelson/api";
import { shell } from "../../../manifests.ts";
import type { Context } from "../../../scenario.ts";

/** Serves the pod's name at `/` and the client's address at `/cgi-bin/client`, on each port. */
export function webServer(
  ports: readonly number[] = [80],
  more: Partial<Container> = {},
  onTerm = "exit 0",
): Container {
  const script = `mkdir -p /www/cgi-bin
printf '#!/bin/sh\\necho; echo $REMOTE_ADDR' >/www/cgi-bin/client; chmod +x /www/cgi-bin/client
${ports.map((port) => `httpd -p 0.0.0.0:${port} -h /www`).join("; ")}
trap '${onTerm}' TERM; while :; do sleep 3600 & wait; done`;
  return shell("main", script, more);
}

/** A ready pod with a web server and the labels `app: web` and `name: NAME`. */
export async function webPod(t: Context, name: string, spec: Partial<PodSpec> = {}): Promise<Pod> {
  await t.pod(name, { containers: [webServer()], ...spec }, { labels: { app: "web", name } });
  return t.ready(name);
}

/** The first on node-1, the second on node-2, and so on. */
export function webPods(t: Context, ...names: readonly string[]): Promise<readonly Pod[]> {
  return Promise.all(names.map((name, index) => webPod(t, name, { nodeName: t.nodes[index % 2]?.name })));
}

export function addressOf({ status }: Pod): string {
  return status?.podIP ?? "";
}

/** The body of a GET from inside a pod, or `refused`, `timeout` or `no such host`. */
export async function fetchFrom(t: Context, pod: string, url: string, seconds = 3): Promise<string> {
  const { code, out, err } = await t.exec(pod, `timeout ${seconds} wget -qO- http://${url}`);
  if (code === 0) return out.trim();
  return /refused/.test(err) ? "refused" : /bad address/.test(err) ? "no such host" : "timeout";
}
