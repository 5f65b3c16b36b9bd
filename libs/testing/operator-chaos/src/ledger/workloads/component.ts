// Creates, patches and deletes one name through the API client of the scheduler, the controllers and the kubelet. That
// client fails over and obeys Retry-After by itself, and a whole call must still take effect at most once.
import { isJsonObject, type JsonObject, resources, textAt } from "@keelson/api";
import type { ApiClient, ApiOutcome, CallOptions } from "@keelson/control";
import type { Effect } from "../contract.ts";
import type { Reply, Writer } from "../writer.ts";
import type { Workload } from "./workload.ts";

const { configmaps } = resources;
const name = "component";

type Call = {
  readonly verb: string;
  readonly effect: Effect;
  readonly send: (options: CallOptions) => Promise<ApiOutcome<unknown>>;
};

export function componentWorkload(client: ApiClient): Workload {
  return {
    step: (writer) => {
      const { verb, effect, send } = chooseCall(client, writer);
      const about = { what: `the client's ${verb} of configmaps/${name}`, resource: configmaps.resource, effect };
      return writer.record(about, async (id) => replyOf(await send({ cause: { why: id } })));
    },
  };
}

function chooseCall(client: ApiClient, { prng, namespace }: Writer): Call {
  const key = `${namespace}/${name}`;
  const object = { apiVersion: "v1", kind: "ConfigMap", metadata: { name, namespace } } as const;
  const colour = prng.pick(["red", "green", "blue"]);
  const isSet = (stored: JsonObject): boolean => textAt(stored, "data", "colour") === colour;
  return prng.pick<Call>([
    { verb: "create", effect: { kind: "write" }, send: (options) => client.create(configmaps, object, options) },
    { verb: "delete", effect: { kind: "delete" }, send: (options) => client.delete(configmaps, key, options) },
    {
      verb: "patch",
      effect: { kind: "set", isSet },
      send: (options) => client.patch(configmaps, key, { data: { colour } }, { ...options, type: "merge" }),
    },
  ]);
}

/** The client does not pass on the status of a success. */
function replyOf(outcome: ApiOutcome<unknown>): Reply {
  if (outcome.ok)
    return { outcome: "accepted", status: 200, response: isJsonObject(outcome.object) ? outcome.object : {} };
  const { code, message } = outcome.status;
  return { outcome: code < 500 ? "refused" : "unknown", status: code, response: { message } };
}
