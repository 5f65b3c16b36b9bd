// Reads a relay's stream for display. It fetches messages by sequence, so it leaves no consumer on the server.
import { AppError, text } from "@keelson/base";
import type { MessageStream, Scope } from "@keelson/ports";
import { isSuccessor, parseMessage, type StoredMessage } from "./cloud-event.ts";

const pollMs = 250;

type StreamLinesOptions = {
  readonly scope: Scope;
  readonly onRetry: (error: AppError) => void;
  /** It is called before a message that does not follow the one before it, or is not from a relay. */
  readonly onWarning: (message: string) => void;
};

/** Yields every message that the stream has and gets, until the scope stops. It waits for a stream that is missing. */
export async function* streamLines(
  stream: MessageStream,
  { scope, onRetry, onWarning }: StreamLinesOptions,
): AsyncGenerator<string, void> {
  let before: StoredMessage | undefined;
  for (let next = 1; !scope.stopped; await scope.sleep(pollMs)) {
    try {
      const extent = await stream.extent();
      if (extent === undefined)
        throw new AppError("feed.unavailable", "the stream does not exist", { retryable: true });
      const isReplaced = extent.lastSequence < next - 1;
      next = Math.max(isReplaced ? 1 : next, extent.firstSequence);
      for (; next <= extent.lastSequence && !scope.stopped; next++) {
        const payload = await stream.get(next);
        if (payload === undefined) continue;
        const message = relayMessageIn(payload);
        if (message === undefined) onWarning(`message ${next} is not from a relay`);
        else if (before !== undefined && !isSuccessor(message, before))
          onWarning(`there is a gap between the messages ${before.id} and ${message.id}`);
        before = message;
        yield text(payload);
      }
    } catch (error) {
      if (!(error instanceof AppError) || !error.retryable) throw error;
      onRetry(error);
    }
  }
}

function relayMessageIn(payload: Uint8Array): StoredMessage | undefined {
  try {
    return parseMessage(payload);
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return undefined;
  }
}
