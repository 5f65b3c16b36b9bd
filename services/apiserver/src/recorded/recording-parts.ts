// The parts of an API server that differ when its store holds a recording of another cluster.
import type { Kind, KindTable } from "@keelson/api";
import { customKinds } from "@keelson/crd";
import { keyOfRef, type RecordedResource, type RecordingStatus, resourceName } from "@keelson/history";
import { RemoteApis } from "../aggregation/remote-apis.ts";
import { WatchCache } from "../cache/watch-cache.ts";
import type { ApiServer } from "../server.ts";
import { createRecordingAuthorizer } from "./recording-access.ts";
import type { Viewers } from "./viewers.ts";

export function asRecording(server: ApiServer, status: () => RecordingStatus, viewers?: Viewers): ApiServer {
  const kinds = recordedKinds(server.ownKinds, status);
  const readers = viewers === undefined ? [] : [(token: string) => viewers.authenticate(token)];
  return {
    ...server,
    recording: status,
    kinds,
    ownKinds: kinds,
    authenticator: { ...server.authenticator, readers },
    authorizer: createRecordingAuthorizer(status, viewers),
    // The recorded APIServices are objects like any other, and no request goes to their servers.
    aggregation: { ...server.aggregation, apis: new RemoteApis(new WatchCache(server.world.clock)) },
  };
}

/** Adds the resources of aggregated APIs and other releases, and those whose definitions are unreadable or gone. */
function recordedKinds(own: () => KindTable, status: () => RecordingStatus): () => KindTable {
  let known: { readonly own: KindTable; readonly names: string; readonly table: KindTable } | undefined;
  return () => {
    const table = own();
    const missing = status().resources.filter(
      ({ group, version, resource }) => table.byResource(group, version, resource) === undefined,
    );
    const names = missing.map(resourceName).join();
    if (known?.own !== table || known.names !== names)
      known = { own: table, names, table: table.with(missing.flatMap(kindsOf)) };
    return known.table;
  };
}

function kindsOf({
  group,
  version,
  resource,
  kind,
  namespaced,
  singular,
  shortNames,
}: RecordedResource): readonly Kind[] {
  const names = { plural: resource, kind, singular: singular || kind.toLowerCase(), shortNames };
  const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
  const keyPrefix = keyOfRef({ group, resource, namespace: "", name: "" }).slice(0, -1);
  return customKinds({
    metadata: { name: resourceName({ group, resource }) },
    spec: {
      group,
      names,
      scope: namespaced ? "Namespaced" : "Cluster",
      versions: [{ name: version, served: true, storage: true, schema }],
    },
    status: { acceptedNames: names, conditions: [{ type: "Established", status: "True" }] },
  }).map((one) => ({ ...one, keyPrefix }));
}
