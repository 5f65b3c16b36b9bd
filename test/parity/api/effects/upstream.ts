// kube-apiserver and etcd as processes on loopback. kube-controller-manager runs only to count quotas.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync, readFileSync, writeFileSync } from "node:fs";
import { type IncomingMessage, request as httpRequest } from "node:http";
import { Agent, request as httpsRequest } from "node:https";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { json, text } from "node:stream/consumers";
import { issueCertificate } from "@keelson/pki";
import { startServer, stopMs } from "../../../bench/apiserver/servers.ts";
import { endProcess } from "../../../harness/end-process.ts";
import { upstreamFlags, warningsIn } from "../servers.ts";
import { auditPolicy, bodyOf, commonFlags, groupsOf, headersOf, type Server, type UserRequest } from "./server.ts";
import { until } from "./wait.ts";

export async function startUpstream(directory: string, portBase: number): Promise<Server> {
  const file = (name: string): string => join(directory, name);
  writeFileSync(file("audit.json"), auditPolicy);
  const audit = { "audit-policy-file": file("audit.json"), "audit-log-path": file("audit.log") };
  const flags = { ...commonFlags, ...upstreamFlags, ...audit, "audit-log-maxsize": "100000" };
  const server = await startServer("kubernetes", directory, portBase, flags);
  const authority = { certificate: readFileSync(file("ca.crt"), "utf8"), key: readFileSync(file("ca.key"), "utf8") };
  const agents = new Map<string, Agent>();
  const auditLog = openSync(file("audit.log"), "r");
  const changes = await watchEtcd(server.storeUrl);

  const agentOf = async (user: string): Promise<Agent> => {
    const known = agents.get(user);
    if (known !== undefined) return known;
    const subject = { commonName: user, organizations: groupsOf(user) };
    const { certificate, key } = await issueCertificate(authority, { ...subject, usage: ["client"] });
    const agent = new Agent({ keepAlive: true, ca: authority.certificate, cert: certificate, key });
    agents.set(user, agent);
    return agent;
  };
  const open = async (asked: UserRequest): Promise<IncomingMessage> => {
    const { method, path, body, user = "admin" } = asked;
    const address = { agent: await agentOf(user), host: "127.0.0.1", port: portBase + 10 };
    const request = httpsRequest({ ...address, method, path, headers: headersOf(asked) });
    // Node.js sends the body of a DELETE only with a length.
    if (body !== undefined) request.setHeader("content-length", Buffer.byteLength(body));
    const [response] = (await once(request.end(body), "response")) as [IncomingMessage];
    return response;
  };
  return {
    isUpstream: true,
    send: async (asked) => {
      const response = await open(asked);
      const { statusCode: code = 0, headers } = response;
      const received = await text(response);
      const head = { code, warnings: warningsIn(headers.warning), auditId: String(headers["audit-id"]) };
      return { ...head, text: received, body: bodyOf(received) };
    },
    watch: async (asked) => {
      const response = await open(asked);
      let received = "";
      response.setEncoding("utf8").on("data", (chunk: string) => (received += chunk));
      const close = (): void => void response.destroy();
      return { code: response.statusCode ?? 0, text: () => received, hasEnded: () => response.readableEnded, close };
    },
    changedKeys: changes.take,
    // Each read continues where the previous one ended.
    auditLines: () => readFileSync(auditLog, "utf8"),
    runQuotaController: async (isDone) => {
      const own = ["--controllers=resourcequota", "--leader-elect=false", "--secure-port=0", "--kube-api-qps=1000"];
      const child = spawn("kube-controller-manager", [`--kubeconfig=${server.kubeconfig}`, ...own], {
        stdio: "ignore",
      });
      await until("the quota controller", isDone).finally(() => endProcess(child, "SIGTERM", stopMs));
    },
    stop: async () => {
      changes.close();
      closeSync(auditLog);
      for (const agent of agents.values()) agent.destroy();
      await server.stop();
    },
  };
}

type EtcdChanges = { readonly take: () => Promise<string[]>; readonly close: () => void };
type EtcdEvent = { readonly kv: { readonly key: string; readonly mod_revision: string } };

/** Follows all keys through etcd's JSON gateway, so that every revision has an event. */
async function watchEtcd(url: string): Promise<EtcdChanges> {
  const call = async (path: string, body: unknown): Promise<IncomingMessage> => {
    const request = httpRequest(`${url}/v3/${path}`, { method: "POST" }).end(JSON.stringify(body));
    const [response] = (await once(request, "response")) as [IncomingMessage];
    return response;
  };
  const currentRevision = async (): Promise<number> => {
    const answer = (await json(await call("kv/range", { key: btoa("/") }))) as { header: { revision: string } };
    return Number(answer.header.revision);
  };
  let seenRevision = await currentRevision();
  const everything = { key: btoa("\0"), range_end: btoa("\0"), start_revision: seenRevision + 1 };
  const stream = await call("watch", { create_request: everything });
  const keys: string[] = [];
  const lines = createInterface(stream).on("line", (line) => {
    const { result } = JSON.parse(line) as { readonly result: { readonly events?: readonly EtcdEvent[] } };
    for (const { kv } of result.events ?? []) {
      keys.push(atob(kv.key));
      seenRevision = Number(kv.mod_revision);
    }
  });
  return {
    take: async () => {
      const revision = await currentRevision();
      await until("etcd's events", () => seenRevision >= revision);
      return keys.splice(0);
    },
    close: () => {
      lines.close();
      stream.destroy();
    },
  };
}
