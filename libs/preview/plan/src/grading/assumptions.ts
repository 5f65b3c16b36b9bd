// What harmless rules take on trust. A report prints each sentence once, before the names of the objects that rest on it.

/** The assumptions that are not tied to one kind of application. */
export const assumptions = {
  newVersion: "A new version of an image is assumed to work as the old one did in these",
  fixedTags: "The tags of these are assumed not to be pushed again",
  roomOnNodes: "The nodes are assumed to have room for what these use beyond their requests",
  slowerProbe: "It is assumed not to matter that a broken pod of these is noticed later",
  moreReplicas: "The programs of these, and what they call, are assumed to cope with more replicas",
  anyNode: "The programs of these are assumed to work on every node that they may get",
  sideBySide: "Old and new pods of these are assumed to be able to run side by side",
  rolloutLimits: "The new deadlines and history limits of these are assumed to suffice",
  quietNewcomer: "The programs of these are assumed to disturb nothing that runs",
  noOutsideDependents: "Nothing in another namespace or outside the cluster is assumed to depend on the work of these",
  noHiddenUser: "No image, Secret or client outside the cluster is assumed to name these",
  noDiscovery: "No running program is assumed to find these by a label or a convention",
  inertMetadata: "No operator or program is assumed to act on the changed labels and annotations of these",
  intendedPermissions: "The RBAC permissions that these grant are assumed to be intended",
  intendedExposure: "The exposure of these at new addresses is assumed to be intended",
  unusedPortNames: "No monitor or mesh in another namespace is assumed to use the port names of these",
  fittingPolicy: "These are assumed to allow what the new pods need",
  compatibleSchema: "The operators of these CRDs are assumed to work with their new schemas",
  workingServer: "The servers behind these are assumed to answer correctly",
  expandableVolume: "The storage driver is assumed to be able to expand these",
  plainRoute: "These are assumed to serve nothing by their annotations, such as a redirect",
} as const;
