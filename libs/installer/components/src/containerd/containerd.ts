// The containerd of a node.
import { ownerVariable, type ProcessSpec } from "@keelson/supervisor";
import type { Instance } from "../instance.ts";
import { environment } from "../own-process.ts";

export type ContainerdSpecOptions = {
  /** Both as containerd sees them. */
  readonly configFile: string;
  readonly socket: string;
  /** The socket as the supervisor sees it, where containerd runs in another mount namespace. */
  readonly hostSocket?: string;
  /** Imported after each start. */
  readonly imageArchives: readonly string[];
  /** From `pullProxyEnvironment`. */
  readonly proxyEnvironment?: Readonly<Record<string, string>> | undefined;
  /** Whether its containers keep running when the supervisor stops or cleans up after a crash. */
  readonly containersOutliveSupervisor: boolean;
};

export function containerdSpec(instance: Omit<Instance, "health">, options: ContainerdSpecOptions): ProcessSpec {
  const { home, prefix = [], ...rest } = instance;
  const { socket, hostSocket = socket } = options;
  const commandLine = (program: string, ...words: readonly string[]) => {
    const [command = program, ...args] = [...prefix, program, ...words];
    return { command, args };
  };
  // Shims inherit the environment, and the supervisor stops whatever carries its variable.
  const { [ownerVariable]: _, ...unowned } = environment(home);
  return {
    ...rest,
    kind: "runtime",
    stage: 0,
    ...commandLine("containerd", "--config", options.configFile),
    env: { ...(options.containersOutliveSupervisor ? unowned : environment(home)), ...options.proxyEnvironment },
    address: hostSocket,
    logFile: home.layout.log(rest.name),
    probe: { kind: "socket", path: hostSocket },
    metricsPort: undefined,
    postStart: options.imageArchives.map((archive) =>
      commandLine("ctr", "--address", socket, "-n", "k8s.io", "images", "import", archive),
    ),
  };
}
