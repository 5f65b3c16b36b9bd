// A parity case: a name and a sequence of calls to one server. The cases of a group share their setup.
import type { EtcdVersion } from "./differences.ts";
import type { Session } from "./session.ts";

export type ParityCase = {
  readonly name: string;
  readonly run: (session: Session) => Promise<unknown>;
  /** Set when etcd 3.4 would crash. etcd is then skipped, and this is the response of etcd 3.7. */
  readonly etcdPanics?: readonly string[];
};

export type ParityGroup = {
  readonly name: string;
  /** Fills the store: once before the first case when the cases only read, before each of them otherwise. */
  readonly setup?: (session: Session) => Promise<unknown>;
  /** No case changes anything. */
  readonly readOnly?: boolean;
  /** Only where etcd is this version or newer. */
  readonly from?: EtcdVersion;
  /** Only where there are several members. */
  readonly clusterOnly?: boolean;
  readonly cases: readonly ParityCase[];
};
