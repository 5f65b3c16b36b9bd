// Protected API groups, whose CRDs need an approval annotation.

export const approvalAnnotation = "api-approved.kubernetes.io";

export function isProtectedGroup(group: string): boolean {
  return /(^|\.)(k8s|kubernetes)\.io$/.test(group);
}
