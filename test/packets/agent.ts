// A process inside one network namespace of a packet test. It listens and connects on command, with one JSON line per
// command and per result. A server replies with its name and the client address that it sees.
import { createSocket } from "node:dgram";
import { connect, createServer, type Socket } from "node:net";
import { createInterface } from "node:readline";

export type Order =
  | { readonly id: number; readonly do: "hold"; readonly port: number }
  | { readonly id: number; readonly do: "open"; readonly name: string; readonly host: string; readonly port: number }
  | { readonly id: number; readonly do: "send"; readonly name: string }
  | { readonly id: number; readonly do: "list" }
  | { readonly id: number; readonly do: "listen"; readonly name: string; readonly port: number }
  | {
      readonly id: number;
      readonly do: "ask";
      readonly protocol: "TCP" | "UDP";
      readonly host: string;
      readonly port: number;
      readonly timeoutMs: number;
    };

/** `NAME saw ADDRESS`, or the code of an error, or `silence`. */
export type Report = { readonly id: number; readonly answer: string };

const wildcard = { 4: "0.0.0.0", 6: "::" };

async function listen(name: string, port: number): Promise<string> {
  const answer = (address: string | undefined): string => `${name} saw ${(address ?? "").replace(/^::ffff:/, "")}`;
  const tcp = createServer((socket) => {
    socket.on("error", () => undefined);
    socket.end(answer(socket.remoteAddress));
  });
  await new Promise<void>((resolve) => tcp.listen(port, wildcard[6], resolve));
  const udp = createSocket("udp6");
  udp.on("message", (_, { address, port: from }) => udp.send(answer(address), from, address));
  await new Promise<void>((resolve) => udp.bind(port, wildcard[6], resolve));
  return "listening";
}

function askTcp({ host, port }: { readonly host: string; readonly port: number }): Promise<string> {
  return new Promise((resolve) => {
    let text = "";
    const socket = connect({ host, port });
    socket.setEncoding("utf8").on("data", (more: string) => (text += more));
    socket.on("error", (error: NodeJS.ErrnoException) => resolve(error.code ?? error.message));
    socket.on("close", () => resolve(text));
  });
}

function askUdp({ host, port }: { readonly host: string; readonly port: number }): Promise<string> {
  return new Promise((resolve) => {
    const socket = createSocket(host.includes(":") ? "udp6" : "udp4");
    const done = (answer: string): void => {
      socket.close();
      resolve(answer);
    };
    socket.on("error", (error: NodeJS.ErrnoException) => done(error.code ?? error.message));
    socket.on("message", (message) => done(message.toString()));
    // Connected, so that the kernel tells of a refusal.
    socket.connect(port, host, () => socket.send("?"));
  });
}

/** The open connections of `hold` and `open`. A client sends the name first, and the server echoes everything. */
const held = new Map<string, Socket>();

function keep(name: string, socket: Socket): void {
  held.set(name, socket);
  socket.on("error", () => undefined).on("close", () => held.delete(name));
}

function hold(port: number): Promise<string> {
  const server = createServer((socket) => socket.once("data", (name) => keep(String(name), socket)).pipe(socket));
  return new Promise((resolve) => server.listen(port, wildcard[6], () => resolve("listening")));
}

function send(name: string): Promise<string> {
  const echo = new Promise<string>((resolve) =>
    held
      .get(name)
      ?.once("data", (data) => resolve(String(data)))
      .write(name),
  );
  return within(5_000, echo);
}

function within(timeoutMs: number, answer: Promise<string>): Promise<string> {
  return Promise.race([answer, new Promise<string>((resolve) => setTimeout(resolve, timeoutMs, "silence"))]);
}

async function obey(order: Order): Promise<string> {
  if (order.do === "listen") return listen(order.name, order.port);
  if (order.do === "hold") return hold(order.port);
  if (order.do === "list") return JSON.stringify([...held.keys()].sort());
  if (order.do === "open") keep(order.name, connect(order.port, order.host));
  if (order.do !== "ask") return send(order.name);
  return within(order.timeoutMs, order.protocol === "TCP" ? askTcp(order) : askUdp(order));
}

if (process.argv[2] === "agent") {
  createInterface({ input: process.stdin })
    .on("line", (line) => {
      const order = JSON.parse(line) as Order;
      void obey(order).then((answer) => process.stdout.write(`${JSON.stringify({ id: order.id, answer })}\n`));
    })
    .on("close", () => process.exit(0));
}
