// A process of its own: opens N watch streams on one prefix and counts delivered events. It shares the machine with the servers, so
// it decodes and copies nothing. Arguments: port, watchers, prefix. Prints "ready" when every watcher was created, then, for each
// line on stdin, the events counted so far.
import { HeaderList } from "@keelson/http2";
import { etcdserverpb } from "@keelson/wire";
import { connectBare } from "./bare-connection.ts";
import { framed } from "./grpc-call.ts";
import { WatchCounter } from "./watch-counter.ts";

const [port = "", watchersText = "1", prefix = "k"] = process.argv.slice(2);
const watchers = Number(watchersText);
const streamsPerConnection = 100;
const counts = { events: 0, created: 0 };
const head = new HeaderList([
  [":method", "POST"],
  [":scheme", "http"],
  [":path", etcdserverpb.Watch.Watch.path],
  [":authority", "127.0.0.1"],
  ["content-type", "application/grpc"],
  ["te", "trailers"],
]);
const request = framed(
  etcdserverpb.WatchRequest.encode({
    createRequest: { key: Buffer.from(prefix), rangeEnd: Buffer.from(`${prefix}~`) },
  }),
);

function fail(error: Error): never {
  process.stderr.write(`${error.message}\n`);
  process.exit(1);
}

for (let left = watchers; left > 0; left -= streamsPerConnection) {
  const { connection } = connectBare(Number(port), fail);
  for (let i = 0; i < Math.min(left, streamsPerConnection); i++) {
    const counter = new WatchCounter(counts);
    const stream = connection.open(head, {
      onHead: () => {},
      onData: (bytes, start, end) => counter.take(bytes, start, end),
      onTrailers: () => fail(new Error("a watch has ended")),
      onReset: (code) => fail(new Error(`a watch was reset with code ${code}`)),
      onDrain: () => {},
    });
    stream.data(request);
  }
}
const waiting = setInterval(() => {
  if (counts.created < watchers) return;
  clearInterval(waiting);
  process.stdout.write("ready\n");
}, 5);
process.stdin.on("data", () => process.stdout.write(`${counts.events}\n`));
process.stdin.on("end", () => process.exit(0));
