// The annotation enforce-mountable-secrets: a pod may use only the Secrets that its ServiceAccount lists. The checks and
// messages are upstream's. Projected and CSI volumes, which upstream leaves out, are not checked.
import { type JsonObject, type KubeObject, objectsAt, stringAt } from "@keelson/api";

const annotation = "kubernetes.io/enforce-mountable-secrets";

const containerLists = {
  initContainers: "init container",
  containers: "container",
  ephemeralContainers: "ephemeral container",
};

/** Why the account does not allow this pod spec; undefined if it does. */
export function mountableSecretsProblem(spec: JsonObject | undefined, account: KubeObject): string | undefined {
  if (!/^(1|t|T|true|True|TRUE)$/.test(account.metadata.annotations?.[annotation] ?? "")) return undefined;
  const namesIn = (list: string): ReadonlySet<string> =>
    new Set(objectsAt(account, list).map((one) => stringAt(one, "name")));
  const refusal = (use: string, kind: string): string =>
    `${use} is not allowed because service account ${account.metadata.name} does not reference that ${kind}`;
  const [secrets, pullSecrets] = [namesIn("secrets"), namesIn("imagePullSecrets")];
  for (const [name, use] of secretsUsedBy(spec)) if (!secrets.has(name)) return refusal(use, "secret");
  for (const [index, reference] of objectsAt(spec, "imagePullSecrets").entries()) {
    const name = stringAt(reference, "name");
    if (!pullSecrets.has(name)) return refusal(`imagePullSecrets[${index}].name="${name}"`, "imagePullSecret");
  }
  return undefined;
}

/** Each Secret's name, and where the spec refers to it. */
function* secretsUsedBy(spec: JsonObject | undefined): Generator<readonly [name: string, use: string]> {
  for (const volume of objectsAt(spec, "volumes")) {
    const name = stringAt(volume, "secret", "secretName");
    if (name !== "") yield [name, `volume with secret.secretName="${name}"`];
  }
  for (const [list, kind] of Object.entries(containerLists))
    for (const container of objectsAt(spec, list)) {
      const owner = `${kind} ${stringAt(container, "name")}`;
      for (const variable of objectsAt(container, "env")) {
        const name = stringAt(variable, "valueFrom", "secretKeyRef", "name");
        if (name !== "")
          yield [name, `${owner} with envVar ${stringAt(variable, "name")} referencing secret.secretName="${name}"`];
      }
      for (const source of objectsAt(container, "envFrom")) {
        const name = stringAt(source, "secretRef", "name");
        if (name !== "") yield [name, `${owner} with envFrom referencing secret.secretName="${name}"`];
      }
    }
}
