// The annotation enforce-mountable-secrets: a pod may use only the Secrets that its ServiceAccount lists. The checks and
// messages are upstream's. Projected and CSI volumes, which upstream leaves out, are not checked.
import type { JsonObject, KubeObject } from "@keelson/api";
import { child, items, textAt } from "@keelson/rest";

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
    new Set(items(account, list).map((one) => textAt(one, "name")));
  const refusal = (use: string, kind: string): string =>
    `${use} is not allowed because service account ${account.metadata.name} does not reference that ${kind}`;
  const [secrets, pullSecrets] = [namesIn("secrets"), namesIn("imagePullSecrets")];
  for (const [name, use] of secretsUsedBy(spec)) if (!secrets.has(name)) return refusal(use, "secret");
  for (const [index, reference] of items(spec, "imagePullSecrets").entries()) {
    const name = textAt(reference, "name");
    if (!pullSecrets.has(name)) return refusal(`imagePullSecrets[${index}].name="${name}"`, "imagePullSecret");
  }
  return undefined;
}

/** Each Secret's name, and where the spec refers to it. */
function* secretsUsedBy(spec: JsonObject | undefined): Generator<readonly [name: string, use: string]> {
  for (const volume of items(spec, "volumes")) {
    const name = textAt(child(volume, "secret"), "secretName");
    if (name !== "") yield [name, `volume with secret.secretName="${name}"`];
  }
  for (const [list, kind] of Object.entries(containerLists))
    for (const container of items(spec, list)) {
      const owner = `${kind} ${textAt(container, "name")}`;
      for (const variable of items(container, "env")) {
        const name = textAt(child(child(variable, "valueFrom"), "secretKeyRef"), "name");
        if (name !== "")
          yield [name, `${owner} with envVar ${textAt(variable, "name")} referencing secret.secretName="${name}"`];
      }
      for (const source of items(container, "envFrom")) {
        const name = textAt(child(source, "secretRef"), "name");
        if (name !== "") yield [name, `${owner} with envFrom referencing secret.secretName="${name}"`];
      }
    }
}
