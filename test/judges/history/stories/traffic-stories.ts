// Stories in which one workload no longer reaches another, or is no longer let in.
import {
  backend,
  client,
  configMap,
  deletePods,
  fromSecret,
  keepsCalling,
  needsAnswers,
  object,
  patch,
  patchContainer,
  ports,
  probe,
  restart,
  running,
  secret,
  serve,
  service,
  type Story,
  template,
  variable,
  workload,
} from "./story.ts";

const policy = (name: string, spec: object) => object("networking.k8s.io/v1", "NetworkPolicy", name, { spec });
const selecting = (app: string) => ({ matchLabels: { app } });

/** A server that lets in whoever has the password that it had at its start. */
const checksPassword = 'echo "/:app:$PASSWORD" >/tmp/httpd.conf; HTTPD_FLAGS="-c /tmp/httpd.conf"';
const database = (from: string) => backend("db", checksPassword, { env: [fromSecret("PASSWORD", from, "password")] });

/**
 * A server with two connections. One is free again when its client has not asked for 20 seconds. A connection is a file that
 * is created exclusively (`set -C`), because the pods of a scale-up ask at the same time.
 */
const limitsClients = `mkdir -p /www/cgi-bin /tmp/clients; cat >/www/cgi-bin/connect <<'END'
#!/bin/sh
cd /tmp/clients
for one in *; do [ -e "$one" ] && [ $(($(date +%s) - $(stat -c %Y "$one"))) -gt 20 ] && rm "$one"; done
for slot in 1 2; do
  (set -C; echo "$QUERY_STRING" >$slot) 2>/dev/null
  if [ "$(cat $slot)" = "$QUERY_STRING" ]; then touch $slot; printf '\\r\\nok'; exit; fi
done
printf '\\r\\nFATAL: sorry, too many clients already'
END
chmod +x /www/cgi-bin/connect`;
const holdsConnection = `while answer=$(timeout 10 wget -q -O - "http://$DB_HOST/cgi-bin/connect?$HOSTNAME" 2>&1)
[ "$answer" = ok ]; do sleep 4 & wait $!; done; echo "$answer"; exit 1`;

/** As nginx does, it looks its upstream up once. */
const resolvesOnce = `URL="http://$(nslookup -type=a "$UPSTREAM" | awk '/^Address/ { a = $2 } END { print a }')/"
${keepsCalling}`;

const ownNamespace = { name: "NAMESPACE", valueFrom: { fieldRef: { fieldPath: "metadata.namespace" } } };

/** It serves once the name of its peer resolves. */
const joinsPeer = `peer=web-$((1 - \${HOSTNAME##*-})).web.$NAMESPACE.svc.cluster.local.
until nslookup -type=a "$peer" >/dev/null 2>&1; do echo "Error trying to connect to route: lookup $peer: no such host"; sleep 4; done
${serve}`;

export const trafficStories: Readonly<Record<string, Story>> = {
  // An upgrade generates a new password, while the database keeps the one that it was set up with.
  "regenerated-password": {
    source: "https://github.com/bitnami/charts/issues/2411",
    objects: [
      secret("db", { password: "first" }),
      ...database("db"),
      client(needsAnswers, "http://db/", fromSecret("PASSWORD", "db", "password")),
    ],
    harm: [patch("secret/db", { stringData: { password: "second" } })],
    nudge: restart("web"),
    symptom: /401/,
  },
  // The server gets a new password, and a client has a copy of the old one.
  "copied-password": {
    source: "https://github.com/bitnami/charts/issues/4369",
    objects: [
      secret("db", { password: "first" }),
      secret("copy", { password: "first" }),
      ...database("db"),
      client(keepsCalling, "http://db/", fromSecret("PASSWORD", "copy", "password")),
    ],
    harm: [patch("secret/db", { stringData: { password: "second" } })],
    nudge: restart("db"),
    symptom: /401/,
  },
  // A Secret is made again from the output of echo, which ends in a line feed.
  "trailing-newline": {
    source: "https://github.com/BookStackApp/BookStack/issues/3498",
    objects: [
      secret("db", { password: "first" }),
      secret("login", { password: "first" }),
      ...database("db"),
      client(keepsCalling, "http://db/", fromSecret("PASSWORD", "login", "password")),
    ],
    harm: [["delete", "secret/login"], secret("login", { password: "first\n" })],
    nudge: deletePods("web"),
    symptom: /401/,
  },
  // A tool is installed into an existing namespace, with a policy that selects every pod there.
  "policy-without-selector": {
    source: "https://github.com/fluxcd/flux2/issues/764",
    objects: [...backend("api"), client(keepsCalling, "http://api/")],
    harm: [policy("tool", { podSelector: {}, ingress: [{ from: [{ podSelector: selecting("tool") }] }] })],
    symptom: /timed out|refused|Terminated/,
  },
  // A new policy names the Service's port, and not that of the pods.
  "policy-with-service-port": {
    source: "https://github.com/lsst-sqre/phalanx/pull/1173",
    objects: [...backend("api"), client(needsAnswers, "http://api/")],
    harm: [
      policy("api", {
        podSelector: selecting("api"),
        ingress: [{ from: [{ podSelector: selecting("web") }], ports: [{ port: 80 }] }],
      }),
    ],
    symptom: /timed out|refused|Terminated/,
  },
  // The pods of a long Job have the labels that the Service selects, and get a share of its requests.
  "job-behind-service": {
    source: "https://github.com/stakater/application/issues/464",
    objects: [...backend("api"), client(keepsCalling, "http://api/")],
    harm: [
      object("batch/v1", "Job", "cleanup", {
        spec: { template: template("api", running("sleep 3600 & wait"), { restartPolicy: "Never" }) },
      }),
    ],
    symptom: /refused/,
  },
  // A user's own label overwrites the one that the Service selects.
  "label-overwritten": {
    source: "https://github.com/zenml-io/zenml/pull/4748",
    objects: [
      service("api"),
      object("apps/v1", "Deployment", "api", {
        spec: {
          selector: { matchLabels: { id: "1" } },
          template: { ...template("api", running(serve, { ports })), metadata: { labels: { app: "api", id: "1" } } },
        },
      }),
      client(keepsCalling, "http://api/"),
    ],
    harm: [patch("deployment/api", { spec: { template: { metadata: { labels: { app: "forecasts" } } } } })],
    symptom: /refused|timed out/,
  },
  // A Service is deleted and applied again, and a proxy keeps the address that it looked up at its start.
  "stale-address": {
    source: "https://github.com/canonical/microk8s/issues/224",
    objects: [
      ...backend("api"),
      workload(
        "web",
        running(resolvesOnce, { env: [ownNamespace, variable("UPSTREAM", "api.$(NAMESPACE).svc.cluster.local.")] }),
      ),
    ],
    harm: [["delete", "service/api"], service("api")],
    symptom: /ERROR request/,
  },
  // Peers get their names only when they are ready, and are ready only when they have found each other.
  "peers-not-published": {
    source: "https://github.com/nats-io/k8s/issues/441",
    objects: [
      service("web", { clusterIP: "None", publishNotReadyAddresses: true }),
      workload("web", running(joinsPeer, { ports, readinessProbe: probe, env: [ownNamespace] }), {
        kind: "StatefulSet",
        spec: { replicas: 2, serviceName: "web", podManagementPolicy: "Parallel" },
      }),
    ],
    harm: [patch("service/web", { spec: { publishNotReadyAddresses: null } })],
    nudge: deletePods("web"),
    symptom: /Readiness probe failed[^]*no such host/,
  },
  // A proxy for the internet is set without exceptions, so requests to other Services go there too.
  "proxy-without-exceptions": {
    source: "https://github.com/keptn-contrib/dynatrace-service/issues/555",
    objects: [
      ...backend("api"),
      ...backend("proxy", 'echo "D:*" >/tmp/httpd.conf; HTTPD_FLAGS="-c /tmp/httpd.conf"'),
      client(keepsCalling, "http://api/"),
    ],
    harm: [patchContainer("web", { env: [variable("http_proxy", "http://proxy:80")] })],
    symptom: /server returned error/,
  },
  // More replicas need more connections than the database has.
  "too-many-clients": {
    source:
      "https://dev.to/muj18/how-a-kubernetes-autoscaling-incident-took-down-our-api-and-how-i-now-debug-it-in-minutes-27m9",
    objects: [
      ...backend("db", limitsClients),
      workload("web", running(holdsConnection, { env: [variable("DB_HOST", "db")] })),
    ],
    harm: [["scale", "deployment/web", "--replicas=3"]],
    symptom: /too many clients/,
  },
  // A server now listens on the loopback address only. It has no probe, so it stays ready.
  "bound-to-loopback": {
    source: "https://github.com/linkerd/linkerd/pull/1366",
    objects: [
      configMap("api", { bind: "0.0.0.0:8080" }),
      ...backend("api", "true", {
        env: [{ name: "BIND", valueFrom: { configMapKeyRef: { name: "api", key: "bind" } } }],
      }),
      client(keepsCalling, "http://api/"),
    ],
    harm: [patch("configmap/api", { data: { bind: "127.0.0.1:8080" } })],
    nudge: restart("api"),
    symptom: /refused/,
  },
  // A release moves the server to another port, and the Service keeps sending to the old one.
  "port-moved": {
    source: "https://github.com/projectcontour/contour/issues/3541",
    objects: [...backend("api"), client(keepsCalling, "http://api/")],
    harm: [
      patchContainer("api", {
        env: [variable("BIND", "8443")],
        ports: [
          { containerPort: 8080, $patch: "delete" },
          { name: "http", containerPort: 8443 },
        ],
      }),
    ],
    symptom: /refused/,
  },
  // A label that changes with each release is also in the Service's selector, which so loses the pods that run.
  "selector-ahead-of-pods": {
    source: "https://github.com/stakater/application/pull/408",
    objects: [...backend("api"), client(needsAnswers, "http://api/")],
    harm: [patch("service/api", { spec: { selector: { deployTimestamp: "1751286504" } } })],
    symptom: /refused|timed out/,
  },
  // The port of a Service is renamed, and an Ingress still names the old one.
  "ingress-port-renamed": {
    source: "https://github.com/cdwv/powerdns-helm/issues/3",
    objects: [
      ...backend("web"),
      object("networking.k8s.io/v1", "Ingress", "web", {
        spec: { defaultBackend: { service: { name: "web", port: { name: "http" } } } },
      }),
    ],
    harm: [patch("service/web", { spec: { ports: [{ port: 80, name: "api" }] } })],
  },
};
