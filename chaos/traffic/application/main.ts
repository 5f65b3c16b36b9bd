// `node main.ts FOLDER [NODE]`: the program of the application's pod on NODE, which is both a backend and a client. Without a
// node it is only a client, outside the cluster. FOLDER has the backend's certificate, and gets the prober's socket.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { serveBackend } from "./backend.ts";
import { serveProber } from "./prober.ts";

const [folder = "", node] = process.argv.slice(2);
const read = (name: string): string => readFileSync(join(folder, name), "utf8");

if (node !== undefined) serveBackend(node, { cert: read("tls.crt"), key: read("tls.key") });
serveProber(join(folder, `${node ?? "outside"}.sock`));
