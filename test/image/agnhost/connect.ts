// Opens one TCP connection and says in one word why it could not.
import { lookup } from "node:dns/promises";
import { connect } from "node:net";
import { parseFlags } from "./flags.ts";
import { errorText, parseDuration } from "./go-text.ts";

export async function run(args: readonly string[]): Promise<void> {
  const { flags, operands } = parseFlags(args, { timeout: "0", protocol: "tcp" });
  const match = /^(?:\[(.+)\]|([^:]*)):(\d+)$/.exec(operands[0] ?? "");
  if (match === null) return fail("UNKNOWN: host:port is needed");
  if (flags.protocol !== "tcp") return fail(`UNKNOWN: no connection over ${flags.protocol}`);
  const host = match[1] ?? (match[2] as string);
  const address = await lookup(host).catch((error: unknown) => fail(`DNS: ${errorText(error)}`));

  const socket = connect({ host: address.address, port: Number(match[3]) });
  socket.on("connect", () => process.exit(0));
  socket.on("error", (error: NodeJS.ErrnoException) => {
    if (error.code === "ECONNREFUSED") fail("REFUSED");
    fail(error.code === "ETIMEDOUT" ? "TIMEOUT" : `OTHER: ${error.message}`);
  });
  const timeoutMs = parseDuration(flags.timeout) ?? 0;
  if (timeoutMs > 0) setTimeout(() => fail("TIMEOUT"), timeoutMs);
}

function fail(reason: string): never {
  process.stderr.write(`${reason}\n`);
  process.exit(1);
}
