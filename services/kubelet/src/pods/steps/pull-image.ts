// Action: ensures that a container's image is present, according to its pull policy.
import { type Container, type EventNote, jsonEqual, type Pod, type Secret } from "@keelson/api";
import { must } from "@keelson/base";
import {
  pullDone,
  pullFailed,
  type RegistryCredential,
  registryCredentials,
  sandboxConfig,
  volumeImageName,
} from "@keelson/pods";
import { describeFailure } from "../../cri/rpc-errors.ts";
import type { RuntimeClient } from "../../cri/runtime-client.ts";
import type { ExecutorHost, ExecutorWorld } from "../executor-world.ts";
import { note, spanOf } from "../pod-events.ts";
import { type Grant, providerGrant, secretGrant } from "../pull-records.ts";
import { fetchPullSecrets } from "./references.ts";
import { hostIdsOf } from "./run-sandbox.ts";

export async function pullImage(
  world: ExecutorWorld,
  host: ExecutorHost,
  container: Container,
  policy: string,
): Promise<void> {
  const image = container.image ?? "";
  const say = (type: EventNote["type"], reason: string, message: string): void =>
    note(world, host, type, reason, message, container.name.startsWith(volumeImageName("")) ? undefined : container);
  const fail = (reason: string, message: string): void => {
    say("Warning", "Failed", `Error: ${reason}`);
    host.setMemory(pullFailed(host.memory(), container, { reason, message, nowMs: world.clock.monoMs() }));
  };
  const invalid = world.imageNameProblem(image);
  if (invalid !== undefined) {
    say("Warning", "InspectFailed", invalid);
    fail("InvalidImageName", invalid);
    return host.wake();
  }
  let failedProviders: readonly string[] = [];
  let missingSecrets: readonly string[] = [];
  try {
    const present = await usableImage(world, host.pod, { image, policy });
    if (present !== undefined) {
      say("Normal", "Pulled", `Container image "${image}" already present on machine and can be accessed by the pod`);
      host.setMemory(pullDone(host.memory(), container, present));
    } else if (policy === "Never") {
      say("Warning", "ErrImageNeverPull", `Container image "${image}" is not present with pull policy of Never`);
      fail("ErrImageNeverPull", `Container image "${image}" is not present with pull policy of Never`);
    } else {
      say("Normal", "Pulling", `Pulling image "${image}"`);
      const askedMs = world.clock.monoMs();
      const { pulled, tookMs } = await world.pulls.withPermit(async () => {
        const startedMs = world.clock.monoMs();
        const span = spanOf(world, host, "pull image", container);
        try {
          const provided = await world.credentialProviders?.lookUp(image, host.pod);
          failedProviders = provided?.failed ?? [];
          const { found: secrets, missing } = await fetchPullSecrets(world, host.pod);
          missingSecrets = missing;
          const logins: readonly Login[] = [
            ...registryCredentials(image, secrets).map((credential) => ({
              credential,
              grant: grantOf(credential, image, secrets),
            })),
            ...(provided?.logins ?? []).map(({ credential, isNodes }) => ({
              credential,
              grant: isNodes ? undefined : providerGrant(host.pod),
            })),
          ];
          const attempt = host.runtimePod().sandboxes[0]?.attempt ?? 0;
          const sandbox = sandboxConfig({
            ...world.sandboxes,
            pod: host.pod,
            attempt,
            hostIds: await hostIdsOf(world, host.pod),
          });
          const pull = () =>
            pullWithCredentials((credential) => world.runtime.pull(image, sandbox, credential), logins);
          return {
            pulled: await (world.pullRecords?.recording({ image, hasCredentials: logins.length > 0 }, pull) ?? pull()),
            tookMs: world.clock.monoMs() - startedMs,
          };
        } finally {
          span.end();
        }
      });
      const waitedMs = world.clock.monoMs() - askedMs;
      say(
        "Normal",
        "Pulled",
        `Successfully pulled image "${image}" in ${goDuration(tookMs)} (${goDuration(waitedMs)} including waiting). Image size: ${pulled.sizeBytes} bytes.`,
      );
      host.setMemory(pullDone(host.memory(), container, pulled.imageRef));
    }
  } catch (error) {
    if (world.scope.stopped) return;
    const causes = failedProviders.map((name) => `; the credential provider ${name} failed: see the kubelet's log`);
    const message = describeFailure(error) + causes.join("");
    say("Warning", "Failed", `Failed to pull image "${image}": ${message}`);
    const unretrieved = `Unable to retrieve some image pull secrets (${missingSecrets.join(", ")}); attempting to pull the image may not succeed.`;
    if (missingSecrets.length > 0) note(world, host, "Warning", "FailedToRetrieveImagePullSecret", unretrieved);
    fail("ErrImagePull", message);
  }
  host.wake();
}

/** The ID of the image if the node has it and the pod may use it without a pull. */
async function usableImage(
  world: ExecutorWorld,
  pod: Pod,
  { image, policy }: { readonly image: string; readonly policy: string },
): Promise<string | undefined> {
  const imageRef = policy === "Always" ? undefined : await world.runtime.imageRef(image);
  const grants = async () => [providerGrant(pod), ...(await fetchPullSecrets(world, pod)).found.map(secretGrant)];
  const isUsable = imageRef !== undefined && (await world.pullRecords?.allows(image, imageRef, grants)) !== false;
  world.metrics.imageRequests.add(1, {
    pull_policy: policy.toLowerCase(),
    present_locally: policy === "Always" ? "unknown" : String(imageRef !== undefined),
    pull_required: String(!isUsable),
  });
  return isUsable ? imageRef : undefined;
}

type Login = { readonly credential: RegistryCredential; readonly grant: Grant };

function grantOf(credential: RegistryCredential, image: string, secrets: readonly Secret[]): string {
  const holdsIt = (secret: Secret): boolean =>
    registryCredentials(image, [secret]).some((own) => jsonEqual(own, credential));
  return secretGrant(must(secrets.find(holdsIt), "a credential comes from one of the Secrets"));
}

/** Tries each credential in turn, and reports the last error. */
async function pullWithCredentials(
  pull: (credential: RegistryCredential | undefined) => ReturnType<RuntimeClient["pull"]>,
  [login, ...others]: readonly Login[],
): Promise<{ readonly imageRef: string; readonly sizeBytes: number; readonly grant: Grant }> {
  try {
    return { ...(await pull(login?.credential)), grant: login?.grant };
  } catch (error) {
    if (others.length === 0) throw error;
    return await pullWithCredentials(pull, others);
  }
}

/** `1.234s`, `45ms`. */
function goDuration(ms: number): string {
  return ms >= 1000 ? `${Math.round(ms) / 1000}s` : `${Math.round(ms)}ms`;
}
