// The etcd v3 errors that the state machine and request validation return. Both the gRPC code and the text are part of
// the API, because Go clients map errors by text. Source: etcd 3.7, api/v3rpc/rpctypes.
import { rpcStatus } from "@keelson/ports";
import type { EtcdError, Outcome } from "./contract.ts";

const {
  invalidArgument,
  outOfRange,
  notFound,
  failedPrecondition,
  resourceExhausted,
  internal,
  permissionDenied,
  unauthenticated,
} = rpcStatus;

function etcdError(code: EtcdError["code"], text: string): EtcdError {
  return { code, text: `etcdserver: ${text}` };
}

export const etcdErrors = {
  emptyKey: etcdError(invalidArgument, "key is not provided"),
  keyNotFound: etcdError(invalidArgument, "key not found"),
  valueProvided: etcdError(invalidArgument, "value is provided"),
  leaseProvided: etcdError(invalidArgument, "lease is provided"),
  tooManyOps: etcdError(invalidArgument, "too many operations in txn request"),
  duplicateKey: etcdError(invalidArgument, "duplicate key given in txn request"),
  invalidSortOption: etcdError(invalidArgument, "invalid sort option"),
  requestTooLarge: etcdError(invalidArgument, "request is too large"),
  compacted: etcdError(outOfRange, "mvcc: required revision has been compacted"),
  futureRevision: etcdError(outOfRange, "mvcc: required revision is a future revision"),
  leaseTtlTooLarge: etcdError(outOfRange, "too large lease TTL"),
  noSpace: etcdError(resourceExhausted, "mvcc: database space exceeded"),
  leaseNotFound: etcdError(notFound, "requested lease not found"),
  leaseExists: etcdError(failedPrecondition, "lease already exists"),
  rootUserMissing: etcdError(failedPrecondition, "root user does not exist"),
  rootRoleMissing: etcdError(failedPrecondition, "root user does not have root role"),
  userExists: etcdError(failedPrecondition, "user name already exists"),
  userEmpty: etcdError(invalidArgument, "user name is empty"),
  userNotFound: etcdError(failedPrecondition, "user name not found"),
  roleExists: etcdError(failedPrecondition, "role name already exists"),
  roleNotFound: etcdError(failedPrecondition, "role name not found"),
  roleEmpty: etcdError(invalidArgument, "role name is empty"),
  roleNotGranted: etcdError(failedPrecondition, "role is not granted to the user"),
  permissionNotGiven: etcdError(invalidArgument, "permission not given"),
  permissionNotGranted: etcdError(failedPrecondition, "permission is not granted to the role"),
  permissionDenied: etcdError(permissionDenied, "permission denied"),
  authFailed: etcdError(invalidArgument, "authentication failed, invalid user ID or password"),
  authNotEnabled: etcdError(failedPrecondition, "authentication is not enabled"),
  authOldRevision: etcdError(invalidArgument, "revision of auth store is old"),
  invalidAuthToken: etcdError(unauthenticated, "invalid auth token"),
  invalidAuthManagement: etcdError(invalidArgument, "invalid auth management"),
  passwordForNoPasswordUser: {
    code: rpcStatus.unknown,
    text: "auth: authentication failed, password was given for no password user",
  },
  streamSortOrder: { code: rpcStatus.unimplemented, text: "RangeStream does not support custom sort orders" },
  streamRevisionFilter: { code: rpcStatus.unimplemented, text: "RangeStream does not support revision filters" },
  malformedProposal: etcdError(internal, "malformed proposal"),
} as const satisfies Readonly<Record<string, EtcdError>>;

export function ok<T>(value: T): Outcome<T> {
  return { ok: true, value };
}

export function refused<T = never>(error: EtcdError): Outcome<T> {
  return { ok: false, error };
}
