// The DNS message codec beside dns-packet: CPU time per message, and the size of an answer.
import packet from "dns-packet";
import { decodeMessage, encodeMessage, type Message } from "@keelson/dns";
import { microsPerCall, printRow } from "./measure.ts";

const name = "headless.default.svc.cluster.local";
const udpBytesMax = 512;
const calls = 20_000;

function answerWith(addresses: number): Message {
  const answers = Array.from({ length: addresses }, (_, i) => ({
    name,
    ttlSeconds: 30,
    data: { kind: "address" as const, address: Uint8Array.of(10, 244, 0, i) },
  }));
  const questions = [{ name, type: 1, class: 1 }];
  return { id: 1, flags: 0x8580, questions, answers, authorities: [], additionals: [], edns: undefined };
}

const ours = (message: Message): Buffer => Buffer.from(encodeMessage(message).bytes);
const theirs = (message: Message): Buffer => packet.encode(packet.decode(ours(message)));

export function dnsCodec(): void {
  const message = answerWith(10);
  const bytes = ours(message);
  const decoded = packet.decode(bytes);
  printRow("DNS answer with 10 addresses", "libs/node/dns", "dns-packet");
  printRow(
    "  encode, µs",
    microsPerCall(calls, () => encodeMessage(message)),
    microsPerCall(calls, () => packet.encode(decoded)),
  );
  printRow(
    "  decode, µs",
    microsPerCall(calls, () => decodeMessage(bytes)),
    microsPerCall(calls, () => packet.decode(bytes)),
  );
  printRow("  bytes", bytes.length, theirs(message).length);
  printRow(`  addresses that fit in ${udpBytesMax} bytes`, fitting(ours), fitting(theirs));
}

function fitting(encode: (message: Message) => Buffer): number {
  let addresses = 0;
  while (encode(answerWith(addresses + 1)).length <= udpBytesMax) addresses++;
  return addresses;
}
