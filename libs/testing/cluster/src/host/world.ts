// The adapters of a test cluster's host. All components log to one file.
import { writeSync } from "node:fs";
import {
  type BaseWorld,
  createNodeClock,
  createNodeDisk,
  createNodeEntropy,
  LifelineFollowers,
  readTextFile,
} from "@keelson/adapters/node";
import { createLogger, createNodeTelemetry } from "@keelson/adapters/telemetry";
import { AssertionFailure, messageOf } from "@keelson/base";
import { createScope } from "@keelson/process";

const service = "keelson-test-cluster";

/** `log` is a file descriptor. `onCrash` is told of a failed assertion, after which the memory cannot be trusted. */
export async function createWorld(log: number, onCrash: (problem: string) => void): Promise<BaseWorld> {
  const clock = createNodeClock();
  const write = (line: string): void => {
    try {
      writeSync(log, line);
    } catch (error) {
      onCrash(`cannot write the log: ${messageOf(error)}`);
    }
  };
  const logger = createLogger({ level: "info", fields: { service }, write, wallMs: () => clock.wallMs() });
  const telemetry = await createNodeTelemetry({ service, instance: service, level: "error", otlpEndpoint: undefined });
  const onFailure = (where: string, cause: unknown): void => {
    logger.log("error", `${where} failed`, { cause });
    if (cause instanceof AssertionFailure) onCrash(`${where} failed: ${messageOf(cause)}`);
  };
  return {
    clock,
    scope: createScope(service, { clock, onFailure }),
    telemetry: { ...telemetry, logger },
    entropy: createNodeEntropy(),
    disk: createNodeDisk(),
    readFile: readTextFile,
    lifeline: undefined,
    followers: new LifelineFollowers(),
    instanceName: undefined,
  };
}
