// Resolves a webhook to its URL or to a ready endpoint of its Service. A Service's certificate is verified against
// <service>.<namespace>.svc, whichever address is dialed.
import { childAt, numberAt, objectsAt, stringAt, type WebhookClientConfig } from "@keelson/api";
import { mayProxyTo } from "@keelson/rest";
import type { Lookup } from "../storage/lookup.ts";
import type { ObjectStore } from "../storage/object-store.ts";
import { chooseEndpoint, type EndpointChooser, endpointsOf } from "./service-endpoints.ts";

export type WebhookEndpoint =
  | {
      readonly ok: true;
      /** The URL shown in messages. */
      readonly url: string;
      readonly connectTo: string;
      /** Path and query. */
      readonly target: string;
      /** For the Host header and the certificate. */
      readonly host: string;
    }
  | { readonly ok: false; readonly url: string; readonly problem: string };

export class WebhookResolver {
  readonly #lookup: Lookup;
  readonly #objects: ObjectStore;
  readonly #chooser: EndpointChooser;

  constructor(lookup: Lookup, objects: ObjectStore, chooser: EndpointChooser) {
    this.#lookup = lookup;
    this.#objects = objects;
    this.#chooser = chooser;
  }

  async find({ url, service }: WebhookClientConfig): Promise<WebhookEndpoint> {
    if (service !== undefined) return this.#findService(service);
    const [, origin = "", host = "", target = ""] = /^(https:\/\/([^/?#]+))([^#]*)/.exec(url ?? "") ?? [];
    if (origin === "") return { ok: false, url: url ?? "", problem: "a webhook URL must start with https://" };
    return {
      ok: true,
      url: url ?? "",
      connectTo: origin,
      target: target.startsWith("/") ? target : `/${target}`,
      host,
    };
  }

  async #findService({ namespace, name, path = "/", port = 443 }: NonNullable<WebhookClientConfig["service"]>) {
    const host = `${name}.${namespace}.svc`;
    const target = path.startsWith("/") ? path : `/${path}`;
    const url = `https://${host}:${port}${target}`;
    const none = (problem: string): WebhookEndpoint => ({ ok: false, url, problem });
    const service = await this.#lookup.get(`/registry/services/specs/${namespace}/${name}`);
    if (service === undefined) return none(`service ${JSON.stringify(name)} not found`);
    const spec = childAt(service, "spec");
    const there = { ok: true as const, url, target, host: `${host}:${port}` };
    if (stringAt(spec, "type") === "ExternalName")
      return { ...there, connectTo: `https://${stringAt(spec, "externalName")}:${port}` };
    const found = objectsAt(spec, "ports").find((one) => numberAt(one, "port") === port);
    if (found === undefined) return none(`no service port ${port} found for service ${JSON.stringify(name)}`);
    const endpoints = endpointsOf(this.#objects, service, stringAt(found, "name")).filter((one) =>
      mayProxyTo(one.address),
    );
    const chosen = chooseEndpoint(this.#chooser, endpoints);
    if (chosen === undefined) return none(`no endpoints available for service ${JSON.stringify(name)}`);
    const address = chosen.address.includes(":") ? `[${chosen.address}]` : chosen.address;
    return { ...there, connectTo: `https://${address}:${chosen.port}` };
  }
}
