// Proves with real sockets that preflight tries each port with the protocol and on the address that it will be bound to.
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { createServer } from "node:net";
import { expect, test } from "vitest";
import { machineFiles } from "../files.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";
import { judge, preflight } from "./preflight.ts";
import { askCriVersion } from "./preflight/ask-cri.ts";

const address = "127.77.0.1";
const settings = {
  name: "cp-1",
  role: "control-plane",
  address,
  apiPort: 6443,
  runtime: "hollow",
  cluster: { podSubnet: "10.244.0.0/16" },
} as MachineSettings;

test.skipIf(process.platform !== "linux")(
  "busy ports are found, and a distribution's nats-server is not in the way",
  async () => {
    const servers = [10_257, 4222, 8222].map((port) => createServer().listen(port, address));
    const sockets = [...servers, createServer().listen(2380, "127.77.0.2"), createSocket("udp4").bind(10_053, address)];
    try {
      await Promise.all(sockets.map((socket) => once(socket, "listening")));
      const findings = await preflight(machineFiles("/nonexistent"), settings);
      expect(findings.map(({ name }) => name).filter((name) => name.startsWith("Port-"))).toEqual([
        "Port-10053",
        "Port-10257",
      ]);
    } finally {
      for (const socket of sockets) socket.close();
    }
  },
);

test("a CRI socket without a runtime has a reason", async () => {
  expect(await askCriVersion("unix:///nonexistent/cri.sock")).toMatch(/\w/);
});

test("errors stop the command unless they are ignored, and are shown together with the warnings", () => {
  const findings = [
    { name: "Mem", isFatal: true, text: "small" },
    { name: "Swap", isFatal: false, text: "on" },
  ];
  expect(() => judge(findings, [])).toThrow(/\[ERROR Mem\]: small\n {2}\[WARNING Swap\]: on\n.*errors=Mem$/);
  expect(judge(findings, ["mem"])).toEqual(["[WARNING Mem]: small", "[WARNING Swap]: on"]);
});
