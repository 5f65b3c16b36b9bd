// `node client.ts ORIGIN sending|waiting`: calls the server with default settings, until an error or another answer.
import { get, type IncomingMessage } from "node:http";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";

const [origin, mode = ""] = process.argv.slice(2);
const call = (path: string): Promise<string> =>
  new Promise<IncomingMessage>((resolve, reject) => get(`${origin}/${path}`, resolve).on("error", reject)).then(text);

let answer = await call("");
process.stdout.write(`${answer}\n`);
for (; answer === "victim"; await sleep(200)) answer = await call(mode);
process.stdout.write(`${answer}\n`);
