// Starts Debian's PostgreSQL in a pod of a bare cluster, alone or under Patroni.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { postgresPrograms } from "../postgres-image.ts";
import type { BareCluster, Host, Running } from "./bare-cluster.ts";

const asNobody = "setpriv --reuid=65534 --regid=65534 --clear-groups";
/** With these, a server that is killed leaves nothing outside its data directory. */
const parameters = { unix_socket_directories: "", dynamic_shared_memory_type: "sysv" };

export function startPostgres(cluster: BareCluster, { name, place }: Host): Running {
  const flags = Object.entries(parameters).map(([parameter, value]) => `-c ${parameter}=${value}`);
  const steps = [
    `${asNobody} ${postgresPrograms()}/initdb --no-sync --auth=trust --username=postgres ${name}`,
    `echo "host all all all trust" >>${name}/pg_hba.conf`,
    `${asNobody} ${postgresPrograms()}/postgres -D ${name} -h '*' ${flags.join(" ")}`,
  ];
  return cluster.run(place, steps.join(" && "));
}

/** Replication is synchronous, the timeouts are Patroni's defaults, and the leader is elected through the API. */
export function startPatroni(cluster: BareCluster, { name, address, place }: Host): Running {
  const config = {
    scope: "db",
    name,
    kubernetes: { context: "keelson", labels: { app: "db" }, leader_label_value: "master" },
    restapi: { listen: `${address}:8008`, connect_address: `${address}:8008` },
    bootstrap: { initdb: ["no-sync"], dcs: { synchronous_mode: true, synchronous_mode_strict: true } },
    postgresql: {
      listen: `${address}:5432`,
      connect_address: `${address}:5432`,
      bin_dir: postgresPrograms(),
      data_dir: join(cluster.folder, name),
      pgpass: join(cluster.folder, `${name}.pgpass`),
      basebackup: [{ checkpoint: "fast" }, "no-sync"],
      parameters,
      pg_hba: ["host all all all trust", "host replication all all trust"],
      authentication: { superuser: { username: "postgres" }, replication: { username: "standby" } },
    },
  };
  writeFileSync(join(cluster.folder, `${name}.yaml`), JSON.stringify(config));
  // The name server is out of reach, and Patroni should not wait for it.
  const variables = `KUBECONFIG=${cluster.kubeconfig} TMPDIR=${cluster.folder} RES_OPTIONS=attempts:0`;
  return cluster.run(place, `${variables} ${asNobody} patroni ${name}.yaml`);
}
