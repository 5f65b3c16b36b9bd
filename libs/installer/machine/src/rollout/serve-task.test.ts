// Proves that the renewal of a machine's certificate does not break a call in flight.
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { request } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect } from "node:tls";
import { writeWhole } from "@keelson/adapters/whole-file";
import { createCa, issueCertificate } from "@keelson/pki";
import { createSupervisor } from "@keelson/supervisor";
import { expect, onTestFinished, test } from "vitest";
import { machineFiles } from "../files.ts";
import { machinePorts } from "../listeners.ts";
import { machinePki } from "../pki/shared-keys.ts";
import type { AgentContext } from "../task.ts";
import { serveRollouts } from "./serve-task.ts";
import { paths } from "./signed-requests.ts";

test("a call outlasts a renewal, and new connections get the new certificate", { timeout: 120_000 }, async () => {
  const files = machineFiles(mkdtempSync(join(tmpdir(), "keelson-serve-")));
  const ca = await createCa("kubernetes", Date.now());
  const agent = { host: "127.21.77.1", port: machinePorts.rollout, ca: ca.certificate };
  const issue = async (commonName: string): Promise<void> => {
    const { certificate, key } = await issueCertificate(ca, { commonName, usage: ["server"], addresses: [agent.host] });
    const { certFile, keyFile } = machinePki(files).tls("store-server");
    writeWhole(certFile, certificate, { sync: false });
    writeWhole(keyFile, key, { sync: false });
  };
  const servedName = async (): Promise<unknown> => {
    const socket = connect(agent);
    await once(socket, "secureConnect");
    const name = socket.getPeerCertificate().subject.CN;
    socket.destroy();
    return name;
  };
  writeWhole(files.pki("ca.crt"), ca.certificate, { sync: false });
  await issue("first");
  const settings = { name: "third", role: "store", cluster: {}, address: agent.host } as AgentContext["settings"];
  const supervisor = createSupervisor([], files.layout.processesFile);
  const task = serveRollouts({ files, settings, supervisor, describe: () => expect.unreachable() });
  onTestFinished(async () => {
    await task.stop();
    rmSync(files.root, { recursive: true, force: true });
  });
  await expect.poll(servedName, { timeout: 30_000 }).toBe("first");

  const call = request({ ...agent, method: "POST", path: paths.challenge, agent: false });
  const answered = once(call, "response") as Promise<[IncomingMessage]>;
  call.write("\n");
  await issue("second");
  await expect.poll(servedName, { timeout: 30_000, interval: 200 }).toBe("second");
  call.end();
  expect((await answered)[0].resume().statusCode).toBe(200);
});
