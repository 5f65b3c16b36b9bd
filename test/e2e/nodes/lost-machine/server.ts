// `node server.ts NAME`: answers HTTP on port 8080 and any gRPC call on port 8081 with its name. The one named `victim`
// never answers a path that ends in `waiting`.
import { createServer } from "node:http";
import { createServer as createHttp2Server } from "node:http2";

const [name = ""] = process.argv.slice(2);
const isHeld = (path = ""): boolean => name === "victim" && path.endsWith("waiting");

// The server must not be the one that ends a connection.
createServer({ keepAliveTimeout: 0 }, ({ url }, response) => void (isHeld(url) || response.end(name))).listen(8080);

createHttp2Server((request, response) => {
  if (isHeld(request.resume().url)) return;
  response.writeHead(200, { "content-type": "application/grpc" }).addTrailers({ "grpc-status": "0" });
  response.end(Buffer.concat([Uint8Array.of(0, 0, 0, 0, name.length), Buffer.from(name)]));
}).listen(8081);
