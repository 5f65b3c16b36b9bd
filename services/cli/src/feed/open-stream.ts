// Connects to the JetStream stream that the flags name.
import { openMessageStream } from "@keelson/adapters/nats";
import { readTextFile } from "@keelson/adapters/node";
import { AppError } from "@keelson/base";
import { streamNamePattern } from "@keelson/change-feed";
import type { MessageStream } from "@keelson/ports";
import { type FlagValues, natsAccessOf } from "@keelson/process";
import type { streamFlags } from "./flags.ts";
import type { FeedWorld } from "./world.ts";

/** `service` names the connection and its inbox. Throws AppError `cli.usage`, `bus.bad-settings` or `file.unreadable`. */
export function openStream(
  world: FeedWorld,
  values: FlagValues<typeof streamFlags> & { readonly replicas?: number | undefined },
  service: string,
): MessageStream {
  if (!streamNamePattern.test(values.stream))
    throw new AppError("cli.usage", "--stream may have only letters, digits, _ and -");
  const access = natsAccessOf("nats", values);
  const stream = openMessageStream({ ...world, readFile: readTextFile }, access, {
    service,
    name: values.stream,
    replicas: values.replicas,
  });
  world.cleanup.defer(() => stream.close());
  return stream;
}
