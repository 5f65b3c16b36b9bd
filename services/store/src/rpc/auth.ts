// etcdserverpb.Auth: users, roles, permissions, and tokens for passwords. Changes go through the log with passwords
// already hashed; policy.ts says who may call what.
import { decodeBase64, emptyBytes, type Init } from "@keelson/base";
import { etcdErrors } from "@keelson/etcd";
import { unary, type RpcCallContext, type RpcMethod, type RpcRegistration, type Secrets } from "@keelson/ports";
import { toRpcError } from "../member/store-errors.ts";
import type { StoreNode } from "../member/store-node.ts";
import { etcdserverpb, type storepb } from "@keelson/wire";
import { refuse, valueOf } from "./outcome.ts";
import { PasswordGate } from "./password-gate.ts";

const { Auth } = etcdserverpb;

/** How often a login is retried when users or roles change during it. */
const loginAttemptsMax = 5;
const tokenLetters = 16;

export function authService(node: StoreNode, secrets: Secrets): RpcRegistration[] {
  const gate = new PasswordGate();
  const hash = (password: string): Promise<Uint8Array> => gate.pass(() => secrets.hashPassword(password));
  return [
    changing(node, Auth.AuthEnable, async () => ({ enable: {} })),
    changing(node, Auth.AuthDisable, async () => ({ disable: {} })),
    unary(Auth.AuthStatus, async () => ({
      header: node.headers.at(),
      enabled: node.state.auth.enabled,
      authRevision: node.state.auth.revision,
    })),
    unary(Auth.Authenticate, async ({ name, password }) => ({
      token: await login(node, { name, password, secrets, gate }),
      header: node.headers.at(),
    })),
    // As in etcd, a client-supplied hash is accepted only for a password change.
    changing(node, Auth.UserAdd, async ({ name, password, options }) => {
      if (name === "") throw toRpcError(etcdErrors.userEmpty);
      const noPassword = options?.noPassword ?? false;
      const hashed = noPassword ? emptyBytes : await hash(password);
      return { userAdd: { name, noPassword, password: hashed } };
    }),
    unary(Auth.UserGet, async ({ name }) => {
      await node.barrier.wait();
      const user = node.state.auth.user(name);
      if (user === undefined) throw toRpcError(etcdErrors.userNotFound);
      return { header: node.headers.at(), roles: user.roles };
    }),
    unary(Auth.UserList, async () => {
      await node.barrier.wait();
      return { header: node.headers.at(), users: node.state.auth.users() };
    }),
    changing(node, Auth.UserDelete, async (userDelete) => ({ userDelete })),
    changing(node, Auth.UserChangePassword, async ({ name, password, hashedPassword }) => ({
      userPassword: { name, password: await hashOf(hash, password, hashedPassword) },
    })),
    changing(node, Auth.UserGrantRole, async (userGrant) => ({ userGrant })),
    changing(node, Auth.UserRevokeRole, async (userRevoke) => ({ userRevoke })),
    changing(node, Auth.RoleAdd, async (roleAdd) => ({ roleAdd })),
    unary(Auth.RoleGet, async ({ role }) => {
      await node.barrier.wait();
      const perm = node.state.auth.role(role);
      if (perm === undefined) throw toRpcError(etcdErrors.roleNotFound);
      return { header: node.headers.at(), perm };
    }),
    unary(Auth.RoleList, async () => {
      await node.barrier.wait();
      return { header: node.headers.at(), roles: node.state.auth.roles() };
    }),
    changing(node, Auth.RoleDelete, async (roleDelete) => ({ roleDelete })),
    changing(node, Auth.RoleGrantPermission, async (roleGrant) => ({ roleGrant })),
    changing(node, Auth.RoleRevokePermission, async (roleRevoke) => ({ roleRevoke })),
  ];
}

/** An RPC that proposes one change and answers with nothing but a header. */
function changing<Request>(
  node: StoreNode,
  method: RpcMethod<Request, { header: etcdserverpb.ResponseHeader | undefined }>,
  changeOf: (request: Request) => Promise<Init<storepb.AuthChange>>,
): RpcRegistration {
  return unary(method, async (request: Request, context: RpcCallContext) => {
    const actor = node.tokens.of(context);
    const { outcome, revision } = await node.proposer.propose({ auth: await changeOf(request), actor });
    valueOf(outcome);
    return { header: node.headers.at(revision) };
  });
}

/** A client-supplied hash is used as is. With neither hash nor password, no password matches, as in etcd. */
async function hashOf(
  hash: (password: string) => Promise<Uint8Array>,
  password: string,
  hashedPassword: string,
): Promise<Uint8Array> {
  if (password !== "") return hash(password);
  const decoded = decodeBase64(hashedPassword);
  if (!decoded.ok) throw toRpcError(etcdErrors.passwordForNoPasswordUser); // etcd answers the same
  return decoded.bytes;
}

type Login = {
  readonly name: string;
  readonly password: string;
  readonly secrets: Secrets;
  readonly gate: PasswordGate;
};

/** Issues a token for a correct password. Checks it again if users or roles changed meanwhile. */
async function login(node: StoreNode, { name, password, secrets, gate }: Login): Promise<string> {
  for (let attempt = 0; ; attempt++) {
    await node.barrier.wait();
    const { auth } = node.state;
    if (!auth.enabled) throw toRpcError(etcdErrors.authNotEnabled);
    const user = auth.user(name);
    const { revision } = auth;
    if (user?.noPassword === true) throw toRpcError(etcdErrors.passwordForNoPasswordUser);
    // An unknown user costs as much time as a known one.
    const matches = await gate.pass(() =>
      user === undefined
        ? secrets.hashPassword(password).then(() => false)
        : secrets.passwordMatches(password, user.password),
    );
    if (!matches) throw toRpcError(etcdErrors.authFailed);
    const signed = node.tokens.sign(name, revision);
    if (signed !== undefined) return signed;
    const token = simpleToken(node);
    const { outcome } = await node.proposer.propose({ auth: { login: { user: name, token, revision } } });
    if (outcome.ok) return token;
    if (outcome.error !== etcdErrors.authOldRevision || attempt >= loginAttemptsMax) refuse(outcome.error);
  }
}

/** A token in etcd's format: random letters and the applied index. */
function simpleToken(node: StoreNode): string {
  const letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
  let text = "";
  while (text.length < tokenLetters) {
    for (const byte of node.options.entropy.bytes(tokenLetters)) {
      // Rejection sampling avoids modulo bias.
      if (byte < 4 * letters.length && text.length < tokenLetters) text += letters.charAt(byte % letters.length);
    }
  }
  return `${text}.${node.state.appliedIndex}`;
}
