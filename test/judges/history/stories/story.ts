// What a story is, and the small programs and manifests from which stories are put together. The programs are shell
// scripts, which fail because of what they find in the cluster, and report it in the words of their tools.

/** A public report of an outage, re-enacted in one namespace. */
export type Story = {
  /** The address of the report. */
  readonly source: string;
  /** The healthy application. The workload `web` is installed last, when what it calls is ready. */
  readonly objects: readonly object[];
  /** The culprit's commands: arguments to kubectl, or a manifest to apply. */
  readonly harm: readonly (readonly string[] | Manifest)[];
  /** The harm shows only in a new pod of this workload, so somebody innocent deletes its pods or restarts it. */
  readonly nudge?: readonly string[];
  /** What the namespace's Events or logs have once the harm has struck. It is absent if nothing reports the harm. */
  readonly symptom?: RegExp;
};

/** An object without its namespace. */
export type Manifest = { readonly kind: string; readonly metadata: { readonly name: string } };

/** An object of any kind. */
export function object(apiVersion: string, kind: string, name: string, fields: object = {}): Manifest {
  return { apiVersion, kind, metadata: { name }, ...fields } as Manifest;
}

export const configMap = (name: string, data: object) => object("v1", "ConfigMap", name, { data });
export const secret = (name: string, stringData: object) => object("v1", "Secret", name, { stringData });

/** A Service for the pods of the workload with the same name. */
export function service(name: string, spec: object = {}): Manifest {
  const ports = [{ name: "http", port: 80, targetPort: 8080 }];
  return object("v1", "Service", name, { spec: { selector: { app: name }, ports, ...spec } });
}

/** Every container reads this ConfigMap, which innocent people edit. */
export const common = configMap("common", { LOG_LEVEL: "info" });

/** A container that runs a script. The trap lets it end at once, although it is the first process. */
export function running(script: string, fields: object = {}): object {
  return {
    image: "keelson.local/web:1",
    command: ["sh", "-c", `trap 'exit 0' TERM\n${script}`],
    envFrom: [{ configMapRef: { name: "common" } }],
    ...fields,
  };
}

/** A pod template with one container, which is named like the application. */
export function template(name: string, container: object, pod: object = {}): object {
  const spec = { terminationGracePeriodSeconds: 1, containers: [{ name, ...container }], ...pod };
  return { metadata: { labels: { app: name } }, spec };
}

/** A Deployment, or a workload of another kind. */
export function workload(name: string, container: object, { kind = "Deployment", pod = {}, spec = {} } = {}): Manifest {
  const selector = { matchLabels: { app: name } };
  return object("apps/v1", kind, name, { spec: { selector, template: template(name, container, pod), ...spec } });
}

/** The end of a script that serves HTTP. It exits if the server does. */
export const serve = 'httpd -f -p "${BIND:-8080}" -h /www ${HTTPD_FLAGS:-} & wait $!';
export const ports = [{ name: "http", containerPort: 8080 }];
export const probe = { httpGet: { port: 8080, path: "/" }, periodSeconds: 5, timeoutSeconds: 20, failureThreshold: 2 };

/** A Service and its server, which runs `setup` first. */
export function backend(name: string, setup = "true", container: object = {}, pod: object = {}): readonly Manifest[] {
  return [service(name), workload(name, running(`${setup}\n${serve}`, { ports, ...container }), { pod })];
}

/** A command that gets `$URL`, with `$PASSWORD` if that is set, and prints an error if it cannot. */
export const request = `out=$(timeout 10 wget -q -O /dev/null \\
  --header "Authorization: Basic $(printf %s "app:$PASSWORD" | base64)" "$URL" 2>&1) ||
  { echo "ERROR request to $URL failed: \${out:-timed out}"; false; }`;

/** A script that stays up whatever becomes of its requests. */
export const keepsCalling = `echo started\nwhile true; do ${request}; sleep 4 & wait $!; done`;
/** A script that exits when a request fails. */
export const needsAnswers = `echo started\nwhile ${request}; do sleep 4 & wait $!; done; exit 1`;

export const variable = (name: string, value: string) => ({ name, value });
export const fromSecret = (name: string, from: string, key: string) => ({
  name,
  valueFrom: { secretKeyRef: { name: from, key } },
});

/** The workload `web` as a client of this address. */
export function client(script: string, url: string, ...env: readonly object[]): Manifest {
  return workload("web", running(script, { env: [variable("URL", url), ...env] }));
}

export const patch = (target: string, body: object) => ["patch", target, "-p", JSON.stringify(body)];
export const patchPod = (name: string, spec: object) => patch(`deployment/${name}`, { spec: { template: { spec } } });
export const patchContainer = (name: string, fields: object) => patchPod(name, { containers: [{ name, ...fields }] });
export const deletePods = (name: string) => ["delete", "pods", `-l=app=${name}`, "--wait=false"];
export const restart = (name: string) => ["rollout", "restart", `deployment/${name}`];
