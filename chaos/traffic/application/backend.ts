// The server side of the application's pod: a web server, a UDP echo, an admission webhook and an aggregated API. Every
// answer names the pod's node.
import { createSocket } from "node:dgram";
import { createServer, type IncomingMessage } from "node:http";
import { createServer as createTlsServer } from "node:https";
import { json } from "node:stream/consumers";
import { aggregatedGroup, backendPorts, heldPath, signature } from "./probe.ts";

/** Starts the servers, which run until the process ends. */
export function serveBackend(node: string, tls: { readonly cert: string; readonly key: string }): void {
  createServer(({ url }, response) => {
    if (url === heldPath) response.write(signature(node));
    else response.end(signature(node));
  }).listen(backendPorts.http);

  const echo = createSocket("udp4", (datagram, { address, port }) =>
    echo.send(`${datagram.toString()} ${signature(node)}`, port, address, () => undefined),
  );
  echo.bind(backendPorts.udp);

  createTlsServer(tls, (request, response) => {
    answerApiServer(request, node).then(
      (body) =>
        response
          .writeHead(body === undefined ? 404 : 200, { "content-type": "application/json" })
          .end(JSON.stringify(body ?? {})),
      () => response.destroy(), // the request was cut off
    );
  }).listen(backendPorts.https);
}

async function answerApiServer(request: IncomingMessage, node: string): Promise<object | undefined> {
  const groupVersion = `${aggregatedGroup}/v1`;
  switch (request.url?.split("?")[0] ?? "") {
    case "/admit": {
      const review = (await json(request)) as { readonly request: { readonly uid: string } };
      const response = { uid: review.request.uid, allowed: true, warnings: [signature(node)] };
      return { apiVersion: "admission.k8s.io/v1", kind: "AdmissionReview", response };
    }
    case `/apis/${groupVersion}`: {
      const answers = { name: "answers", singularName: "answer", kind: "Answer", namespaced: false, verbs: ["get"] };
      return { apiVersion: "v1", kind: "APIResourceList", groupVersion, resources: [answers] };
    }
    case `/apis/${groupVersion}/answers/node`:
      return { apiVersion: groupVersion, kind: "Answer", metadata: { name: "node" }, text: signature(node) };
    default:
      return undefined;
  }
}
