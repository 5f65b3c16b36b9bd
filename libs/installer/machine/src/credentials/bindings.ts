// Every credential that can be revoked has a ClusterRoleBinding of its own. The binding is also its record in the cluster.
import type { ClusterRoleBinding } from "@keelson/api";

export const credentialLabel = "keelson.dev/credential";
const nameAnnotation = "keelson.dev/credential-name";
const expiryAnnotation = "keelson.dev/credential-expires";
const rbac = "rbac.authorization.k8s.io";

export type Credential = {
  /** What `keelson kubeconfig revoke` takes. */
  readonly name: string;
  /** A ClusterRole. */
  readonly role: string;
  /** RFC 3339. Undefined for an admin.conf, which is renewed. */
  readonly expires?: string | undefined;
};

type Subject =
  | { readonly kind: "User" | "Group"; readonly name: string }
  | { readonly kind: "ServiceAccount"; readonly name: string; readonly namespace: string };

export function adminConfName(machine: string): string {
  return `admin.conf@${machine}`;
}

export function clusterRoleBinding(name: string, role: string, subject: Subject): ClusterRoleBinding {
  return {
    apiVersion: `${rbac}/v1`,
    kind: "ClusterRoleBinding",
    metadata: { name },
    roleRef: { apiGroup: rbac, kind: "ClusterRole", name: role },
    subjects: [subject.kind === "ServiceAccount" ? subject : { apiGroup: rbac, ...subject }],
  };
}

export function credentialBinding(bindingName: string, credential: Credential, subject: Subject): ClusterRoleBinding {
  const { name, role, expires } = credential;
  const annotations = { [nameAnnotation]: name, ...(expires === undefined ? {} : { [expiryAnnotation]: expires }) };
  return {
    ...clusterRoleBinding(bindingName, role, subject),
    metadata: { name: bindingName, labels: { [credentialLabel]: "true" }, annotations },
  };
}

export function credentialOf({ metadata, roleRef }: ClusterRoleBinding): Credential {
  const annotations = metadata?.annotations ?? {};
  return { name: annotations[nameAnnotation] ?? "", role: roleRef.name, expires: annotations[expiryAnnotation] };
}
