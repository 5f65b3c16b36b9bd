// Entry point of keelson-kubelet.
import { arch, cpus, hostname, platform, release, totalmem } from "node:os";
import { createGrpcJsClient, createGrpcJsServer } from "@keelson/adapters/grpc-js";
import { createNodeHttpClient, createNodeHttpServer } from "@keelson/adapters/http";
import { memorySettings, tuneProgram } from "@keelson/adapters/memory";
import { createOwnCertificates, newPodKey } from "@keelson/adapters/own-certificates";
import {
  createNodeFileTree,
  createNodeIcmpEcho,
  createNodeNetProbe,
  createNodePrograms,
  createNodeSecrets,
  interfaceAddresses,
  readTextFile,
  runMain,
  sha256Hex,
  tryReadText,
} from "@keelson/adapters/node";
import { followAvoidedNodes } from "@keelson/avoided-nodes";
import { createPrng, toHex } from "@keelson/base";
import { openCredentials } from "./certificates/credentials.ts";
import { defaultResourceConfig } from "./cgroups/flags.ts";
import { isUserNamespace } from "./host/host-facts.ts";
import { prepareHost } from "./host/prepare-host.ts";
import { kubeletHelp, parseKubeletConfig } from "./config.ts";
import type { Machine } from "@keelson/pods";
import { nodeNameOf } from "./node/describe-node.ts";
import { createKubeletService } from "./service.ts";

await runMain({
  name: "keelson-kubelet",
  help: kubeletHelp,
  parse: (argv, env) => parseKubeletConfig(argv, env, readTextFile),
  create: async (world, config) => {
    tuneProgram(memorySettings.kubelet);
    const machine = thisMachine();
    const httpClient = createNodeHttpClient({ http2: true });
    const files = createNodeFileTree();
    await prepareHost(
      { ...world, files, machine, logger: world.telemetry.logger },
      config.resources ?? defaultResourceConfig,
    );
    const prng = createPrng(toHex(world.entropy.bytes(8)));
    const credentials = await openCredentials(
      {
        ...world,
        files,
        httpClient,
        logger: world.telemetry.logger,
        secrets: createNodeSecrets(),
        certificates: createOwnCertificates(),
        chance: () => prng.float(),
      },
      config,
      nodeNameOf(config, machine),
    );
    return createKubeletService(
      {
        ...world,
        ...credentials,
        httpClient,
        httpServer: createNodeHttpServer(),
        rpcClient: createGrpcJsClient(),
        rpcServer: createGrpcJsServer(),
        netProbe: createNodeNetProbe(),
        files,
        programs: createNodePrograms(),
        icmpEcho: createNodeIcmpEcho(),
        newPodKey,
        sha256: sha256Hex,
        machine,
        interfaces: interfaceAddresses,
        avoidance:
          config.nodeProxyAddress === undefined
            ? undefined
            : followAvoidedNodes({ ...world, http: createNodeHttpClient() }, config.nodeProxyAddress),
      },
      config,
    );
  },
});

function thisMachine(): Machine {
  const machineId = firstLine("/etc/machine-id");
  return {
    hostname: hostname(),
    cpus: cpus().length,
    memoryBytes: totalmem(),
    architecture: { x64: "amd64", arm64: "arm64" }[arch() as "x64" | "arm64"] ?? arch(),
    operatingSystem: platform(),
    kernelVersion: release(),
    osImage: /^PRETTY_NAME="?([^"\n]*)/m.exec(tryReadText("/etc/os-release") ?? "")?.[1] ?? "Linux",
    machineId,
    bootId: firstLine("/proc/sys/kernel/random/boot_id"),
    systemName: ["sys_vendor", "product_name"].map((name) => firstLine(`/sys/class/dmi/id/${name}`)).join(" "),
    isInUserNamespace: isUserNamespace(tryReadText("/proc/self/uid_map") ?? ""),
  };
}

function firstLine(path: string): string {
  return tryReadText(path)?.split("\n")[0] ?? "";
}
