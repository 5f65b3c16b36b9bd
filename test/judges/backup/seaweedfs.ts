// A real S3 service for tests: SeaweedFS with authentication, one bucket, no telemetry, and every port on one given address.
import { spawn, spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { closeSync, mkdirSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { AwsClient } from "aws4fetch";
import { endProcess } from "../../harness/end-process.ts";
import { freePorts } from "../../harness/free-ports.ts";

const startLimitMs = 120_000;
const bucket = "backups";
const parts = ["s3", "master", "volume", "filer"];

export type SeaweedFs = {
  readonly endpoint: string;
  readonly bucket: string;
  readonly env: { readonly AWS_ACCESS_KEY_ID: string; readonly AWS_SECRET_ACCESS_KEY: string };
  readonly stop: () => Promise<void>;
};

export type SeaweedFsOptions = {
  /** The only address it listens on. */
  readonly host: string;
  /** For its data and log; the caller removes it. */
  readonly directory: string;
};

export const noSeaweedFs = "weed is not on PATH: micromamba create -p DIR -c conda-forge seaweedfs";

export function hasSeaweedFs(): boolean {
  return spawnSync("sh", ["-c", "command -v weed"]).status === 0;
}

/** Resolves when the bucket exists. A write in the first 20 seconds waits until SeaweedFS has made its volumes. */
export async function startSeaweedFs({ host, directory }: SeaweedFsOptions): Promise<SeaweedFs> {
  mkdirSync(directory, { recursive: true });
  const [accessKey, secretKey] = [randomBytes(10).toString("hex"), randomBytes(20).toString("hex")];
  const identity = {
    name: "test",
    credentials: [{ accessKey, secretKey }],
    actions: ["Admin", "Read", "Write", "List"],
  };
  writeFileSync(join(directory, "s3.json"), JSON.stringify({ identities: [identity] }));
  const ports = await freePorts(8);
  const portFlags = parts.flatMap((part, i) => [
    `-${part}.port=${ports[2 * i]}`,
    `-${part}.port.grpc=${ports[2 * i + 1]}`,
  ]);
  const flags = [
    `-ip=${host}`,
    `-ip.bind=${host}`,
    `-dir=${directory}`,
    "-master.telemetry=false",
    "-master.peers=none",
    "-master.volumeSizeLimitMB=256",
    "-volume.max=32",
    "-volume.minFreeSpace=0",
    `-filer.localSocket=${join(directory, "filer.sock")}`,
    "-s3",
    "-s3.iam=false",
    "-s3.port.iceberg=0",
    `-s3.config=${join(directory, "s3.json")}`,
    `-s3.localSocket=${join(directory, "s3.sock")}`,
  ];
  const logFile = join(directory, "weed.log");
  const log = openSync(logFile, "w");
  const child = spawn("weed", ["-logtostderr", "server", ...flags, ...portFlags], {
    cwd: directory,
    stdio: ["ignore", log, log],
  });
  closeSync(log);
  let problem = "";
  child.on("error", (error) => (problem = error.message));
  const stop = async (): Promise<void> => {
    await endProcess(child, "SIGKILL", 5_000);
    // No flag moves these sockets into the directory.
    for (const [i, part] of parts.entries())
      rmSync(`/tmp/seaweedfs-${part}-grpc-${ports[2 * i + 1]}.sock`, { force: true });
  };

  const endpoint = `http://${host}:${ports[0]}`;
  const client = new AwsClient({ accessKeyId: accessKey, secretAccessKey: secretKey, service: "s3", retries: 0 });
  const succeeds = async (method: string, path: string, body: string | null = null): Promise<boolean> => {
    const response = await client.fetch(`${endpoint}/${path}`, { method, body, signal: AbortSignal.timeout(20_000) });
    problem = await response.text();
    return response.ok;
  };
  const deadline = performance.now() + startLimitMs;
  while (performance.now() < deadline && child.exitCode === null) {
    try {
      await succeeds("PUT", bucket);
      if ((await succeeds("PUT", `${bucket}/ready`, "ready")) && (await succeeds("DELETE", `${bucket}/ready`)))
        return { endpoint, bucket, env: { AWS_ACCESS_KEY_ID: accessKey, AWS_SECRET_ACCESS_KEY: secretKey }, stop };
    } catch (error) {
      problem = String(error);
    }
    await sleep(200);
  }
  await stop();
  throw new Error(`SeaweedFS did not start: ${problem}\n${readFileSync(logFile, "utf8").slice(-2000)}`);
}
