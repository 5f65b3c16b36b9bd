// A minimal ingress controller for the upstream cluster: it keeps nginx's configuration in line with the API. An Ingress
// gets its address only once no nginx worker with an older configuration accepts connections.
// Arguments: a kubeconfig, the address to listen on, and the addresses for the status.
import { spawn } from "node:child_process";
import { EventEmitter, once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import type { EndpointSlice, Ingress, Secret, Service } from "@keelson/api";
import { createCa, isPair, type KeyPair } from "@keelson/pki";
import { connectApi, mergePatch } from "../../../../interop/conformance/framework/api.ts";
import { nginxConfig } from "./nginx-config.ts";

const [kubeconfig = "", address = "", ...statusAddresses] = process.argv.slice(2);
const api = connectApi(kubeconfig);
const directory = resolve("nginx");
const paths = {
  ingresses: "/apis/networking.k8s.io/v1/ingresses",
  services: "/api/v1/services",
  slices: "/apis/discovery.k8s.io/v1/endpointslices",
  secrets: "/api/v1/secrets",
};
const log = new EventEmitter();
let isChanged = true;
let hasIngresses = false;

mkdirSync(directory, { recursive: true });
const defaultCertificate = writePair("default", await createCa("ingress"));
let loaded = writeConfig(
  nginxConfig({ address, defaultCertificate, ingresses: [], services: [], slices: [], certificates: new Map() }),
);
const nginx = spawn("nginx", ["-p", directory, "-e", "stderr", "-c", "nginx.conf"], {
  stdio: ["ignore", "inherit", "pipe"],
});
createInterface({ input: nginx.stderr }).on("line", (line) => {
  process.stdout.write(`${line}\n`);
  if (/start worker process \d/.test(line)) log.emit("started");
  if (/gracefully shutting down|\[emerg]/.test(line)) log.emit("reloaded");
});
await once(log, "started");
for (const path of Object.values(paths)) void watch(path);
while (nginx.exitCode === null) {
  await sleep(200);
  if (!isChanged) continue;
  isChanged = false;
  await reconcile().catch((error: unknown) => {
    process.stdout.write(`${String(error)}\n`);
    isChanged = true;
  });
}
process.exit(1);

async function watch(path: string): Promise<void> {
  while (nginx.exitCode === null) {
    try {
      for await (const _ of await api.lines(`${path}?watch=true`))
        isChanged ||= hasIngresses || path === paths.ingresses;
    } catch {
      await sleep(200); // an idle watch times out
    }
  }
}

async function reconcile(): Promise<void> {
  const list = async <T>(path: string): Promise<readonly T[]> => (await api.call<{ items: T[] }>("GET", path)).items;
  // Ingresses come first, so that the other lists hold everything that was written before them.
  const all = await list<Ingress>(paths.ingresses);
  hasIngresses = all.length > 0;
  const ingresses = all.filter(({ spec }) => (spec?.ingressClassName ?? "keelson") === "keelson");
  const [services, slices] = [await list<Service>(paths.services), await list<EndpointSlice>(paths.slices)];
  const certificates = new Map((await list<Secret>(paths.secrets)).flatMap(certificateOf));
  const wanted = nginxConfig({ address, defaultCertificate, ingresses, services, slices, certificates });
  if (wanted !== loaded) {
    loaded = writeConfig(wanted);
    nginx.kill("SIGHUP");
    await once(log, "reloaded");
  }
  for (const ingress of all) {
    const ips = ingresses.includes(ingress) ? statusAddresses : [];
    if ((ingress.status?.loadBalancer?.ingress?.length ?? 0) === ips.length) continue;
    const path = `/apis/networking.k8s.io/v1/namespaces/${ingress.metadata.namespace}/ingresses/${ingress.metadata.name}`;
    const status = { loadBalancer: { ingress: ips.map((ip) => ({ ip })) } };
    await api.call("PATCH", `${path}/status`, { status }, mergePatch).catch(() => (isChanged = true));
  }
}

function certificateOf({ metadata, data = {} }: Secret): [key: string, file: string][] {
  const [certificate, key] = [atob(data["tls.crt"] ?? ""), atob(data["tls.key"] ?? "")];
  if (!isPair({ certificate, key })) return [];
  return [[`${metadata.namespace}/${metadata.name}`, writePair(`${metadata.resourceVersion}`, { certificate, key })]];
}

function writePair(name: string, { certificate, key }: KeyPair): string {
  writeFileSync(`${directory}/${name}.pem`, `${certificate}\n${key}`);
  return `${name}.pem`;
}

function writeConfig(config: string): string {
  writeFileSync(`${directory}/nginx.conf`, config);
  return config;
}
