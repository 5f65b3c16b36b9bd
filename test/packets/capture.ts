// Records the packets on a link with tcpdump, as someone on the network would see them.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";

/** For the last packets to reach tcpdump. */
const drainMs = 500;

/** A line for each packet during `traffic`, and its bytes as ASCII. `prefix`: a command that enters a network namespace. */
export async function capture(
  link: string,
  traffic: () => Promise<unknown>,
  prefix: readonly string[] = [],
): Promise<string> {
  const [command, ...words] = [...prefix, "tcpdump", "--immediate-mode", "-l", "-n", "-A", "-i", link];
  const tcpdump = spawn(command, words, { stdio: ["ignore", "pipe", "pipe"] });
  let text = "";
  tcpdump.stdout.setEncoding("latin1").on("data", (part: string) => (text += part));
  const closed = once(tcpdump, "close");
  await new Promise<void>((resolve, reject) => {
    let said = "";
    tcpdump.stderr
      .setEncoding("utf8")
      .on("data", (part: string) => (said += part).includes("listening on") && resolve());
    closed.then(() => reject(new Error(`tcpdump: ${said}`)), reject);
  });
  try {
    await traffic();
    await sleep(drainMs);
  } finally {
    tcpdump.kill("SIGINT");
    await closed;
  }
  return text;
}
