// Requests the version of the host's container runtime over CRI v1, as the kubelet will.
import { createGrpcClient } from "@keelson/adapters/grpc";
import { messageOf } from "@keelson/base";
import { criv1 } from "@keelson/wire/external";

const timeoutMs = 30_000;

/** Undefined when it answers; otherwise why not. `socket`: a path, with or without `unix://`. */
export async function askCriVersion(socket: string): Promise<string | undefined> {
  const channel = createGrpcClient().connect(`unix:${socket.replace(/^unix:\/\//, "")}`, undefined);
  try {
    await channel.unary(criv1.RuntimeService.Version, { version: "v1" }, { timeoutMs });
    return undefined;
  } catch (error) {
    return messageOf(error);
  } finally {
    channel.close();
  }
}
