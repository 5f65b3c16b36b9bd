// An HTTP response that keeps what a handler sends.
import { text } from "@keelson/base";
import type { HttpResponse } from "@keelson/ports";

export async function responseOf(
  handle: (response: HttpResponse) => Promise<void>,
): Promise<{ status: number; body: string }> {
  const sent = { status: 0, body: "" };
  const write = (bytes: Uint8Array = new Uint8Array(0)): boolean => {
    sent.body += text(bytes);
    return true;
  };
  await handle({
    head: (status) => void (sent.status = status),
    write,
    end: write,
    drained: () => Promise.resolve(),
    onClose: () => undefined,
    closed: false,
  });
  return sent;
}
