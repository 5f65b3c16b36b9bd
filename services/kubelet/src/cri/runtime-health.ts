// Waits for the container runtime when the kubelet starts, and checks its health afterwards.
import { AssertionFailure, messageOf } from "@keelson/base";
import type { RuntimeHealth } from "@keelson/pods";
import type { Scope, Telemetry } from "@keelson/ports";
import { runtimeRetryMs } from "../limits.ts";
import { describeFailure } from "./rpc-errors.ts";
import type { RuntimeClient } from "./runtime-client.ts";

type World = { readonly scope: Scope; readonly telemetry: Telemetry };

/** Retries until it succeeds, so that a restarting runtime or an address that the host has yet to get does not leave the node down. */
export async function retryUntilDone(
  { scope, telemetry }: World,
  what: string,
  step: () => Promise<void>,
): Promise<void> {
  for (let tries = 0; !scope.stopped; tries++) {
    try {
      return await step();
    } catch (error) {
      if (error instanceof AssertionFailure) throw error;
      if (tries % 20 === 0) telemetry.logger.log("warn", `cannot ${what} yet`, { reason: messageOf(error) });
      await scope.sleep(runtimeRetryMs);
    }
  }
}

/** Waits for the runtime and returns its name; undefined if the service stops first. */
export async function waitForRuntime(runtime: RuntimeClient, { scope, telemetry }: World): Promise<string | undefined> {
  for (let tries = 0; !scope.stopped; tries++) {
    try {
      const { runtimeName, runtimeVersion } = await runtime.version();
      telemetry.logger.log("info", "connected to the container runtime", {
        name: runtimeName,
        version: runtimeVersion,
      });
      return runtimeName;
    } catch (error) {
      if (tries % 20 === 0)
        telemetry.logger.log("warn", "cannot reach the container runtime", { reason: describeFailure(error) });
      await scope.sleep(runtimeRetryMs);
    }
  }
  return undefined;
}

export async function checkRuntime(runtime: RuntimeClient, before: RuntimeHealth): Promise<RuntimeHealth> {
  try {
    const [version, { status, runtimeHandlers, features: runtimeFeatures }] = await Promise.all([
      runtime.version(),
      runtime.status(),
    ]);
    // Other conditions are warnings, such as deprecations, and do not make the node NotReady.
    const problems = (status?.conditions ?? [])
      .filter(({ status: holds, type }) => !holds && (type === "RuntimeReady" || type === "NetworkReady"))
      .map(({ type, reason, message }) => {
        const what = type === "NetworkReady" ? "network not ready" : "not ready";
        return `container runtime ${what}: ${type}=false reason:${reason} message:${message}`;
      });
    const problem = problems.length === 0 ? undefined : problems.join(", ");
    const handlers = runtimeHandlers
      .map(({ name, features }) => ({
        name,
        features: {
          recursiveReadOnlyMounts: features?.recursiveReadOnlyMounts === true,
          userNamespaces: features?.userNamespaces === true,
        },
      }))
      .toSorted((a, b) => (a.name < b.name ? -1 : 1));
    return { name: version.runtimeName, version: version.runtimeVersion, problem, handlers, features: runtimeFeatures };
  } catch (error) {
    return { ...before, problem: `container runtime is down: ${describeFailure(error)}` };
  }
}
