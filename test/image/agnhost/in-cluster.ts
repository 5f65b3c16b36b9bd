// Requests to the API server with what a pod finds in its own file system and environment.
import { readFileSync } from "node:fs";
import { request } from "node:https";

const accountFolder = "/var/run/secrets/kubernetes.io/serviceaccount";

export function apiServerUrl(): string {
  const { KUBERNETES_SERVICE_HOST: host = "", KUBERNETES_SERVICE_PORT: port = "443" } = process.env;
  if (host === "") throw new Error("KUBERNETES_SERVICE_HOST is not set: this runs in no cluster");
  return `https://${host.includes(":") ? `[${host}]` : host}:${port}`;
}

/** The mounted token, read each time, since it is rotated before it expires. */
export function accountToken(): string {
  return readFileSync(`${accountFolder}/token`, "utf8").trim();
}

/** The body of a GET, trusting only the cluster's CA. Rejects at any status but 200. */
export function getWithToken(url: string, token: string): Promise<string> {
  const options = {
    ca: readFileSync(`${accountFolder}/ca.crt`),
    headers: { authorization: `Bearer ${token}` },
    timeout: 10_000,
  };
  return new Promise((resolve, reject) => {
    const sent = request(url, options, (response) => {
      let body = "";
      response.setEncoding("utf8");
      response.on("data", (text: string) => (body += text));
      response.on("error", reject);
      response.on("end", () => {
        if (response.statusCode === 200) resolve(body);
        else reject(new Error(`Get ${JSON.stringify(url)}: ${response.statusCode} ${body}`));
      });
    });
    sent.on("timeout", () => sent.destroy(new Error(`Get ${JSON.stringify(url)}: i/o timeout`)));
    sent.on("error", reject);
    sent.end();
  });
}
