// Decides which Ingresses this controller serves: those of an IngressClass with its controller name, and those without
// a class if one of its classes is the default. Creates the class `keelson` if it is missing.
import { type Ingress, type IngressClass, resources } from "@keelson/api";
import { AppError } from "@keelson/base";
import type { Logger } from "@keelson/ports";
import type { ApiClient } from "@keelson/control";

const controllerName = "keelson.dev/ingress";
const defaultAnnotation = "ingressclass.kubernetes.io/is-default-class";

export function isOurs({ metadata, spec }: Ingress, classes: readonly IngressClass[]): boolean {
  const ours = classes.filter((one) => one.spec?.controller === controllerName);
  const name = spec?.ingressClassName ?? metadata.annotations?.["kubernetes.io/ingress.class"];
  if (name === undefined) return ours.some((one) => one.metadata.annotations?.[defaultAnnotation] === "true");
  return ours.some((one) => one.metadata.name === name);
}

/** True if the class exists afterwards. */
export async function ensureClass(client: ApiClient, name: string, logger: Logger): Promise<boolean> {
  try {
    const created = await client.create(resources.ingressclasses, {
      apiVersion: "networking.k8s.io/v1",
      kind: "IngressClass",
      metadata: { name, annotations: { [defaultAnnotation]: "true" } },
      spec: { controller: controllerName },
    });
    if (created.ok || created.status.reason === "AlreadyExists") return true;
    logger.log("warn", "failed to create the IngressClass", { reason: created.status.message });
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    logger.log("warn", "failed to create the IngressClass", { reason: error.message });
  }
  return false;
}
