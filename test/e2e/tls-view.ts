// What a cluster's servers show to whoever connects, and whom the event log's servers have as clients.
import { readFileSync } from "node:fs";
import { connect } from "node:tls";

/** Serial number of the certificate that a server shows now. */
export function shownSerial(url: string): Promise<string> {
  const { hostname, port } = new URL(url);
  return new Promise((resolve, reject) => {
    const socket = connect({ host: hostname, port: Number(port), rejectUnauthorized: false }, () => {
      resolve(socket.getPeerCertificate().serialNumber);
      socket.destroy();
    });
    socket.once("error", reject);
  });
}

export type NatsView = { readonly loaded: string; readonly clients: readonly number[] };

/** By the port on which a nats-server tells of itself. */
export async function natsView(port: number, pid: number): Promise<NatsView> {
  const path = /KEELSON_NATS_MONITORING_PATH=(\w+)/.exec(readFileSync(`/proc/${pid}/environ`, "utf8"))?.[1];
  const ask = async (page: string): Promise<unknown> =>
    (await fetch(`http://127.0.0.1:${port}/${path}/${page}`)).json();
  const { config_load_time: loaded } = (await ask("varz")) as { config_load_time: string };
  const { connections } = (await ask("connz")) as { connections: readonly { cid: number }[] };
  return { loaded, clients: connections.map(({ cid }) => cid).toSorted((a, b) => a - b) };
}
