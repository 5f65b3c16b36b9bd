// The answers of the JSON gateway that may differ from etcd's. The store reads what etcd 3.7 reads, and fails as etcd 3.4 does.
import type { KnownDifference } from "../differences.ts";

const rejected = /^400 application\/json error 3$/;
const any = /^/;

export const gatewayDifferences: readonly KnownDifference[] = [
  {
    reason: "the store has no leases with negative IDs",
    cases: /lease\/.*"ID":"?-[1-9]/,
    etcd: any,
    keelson: /requested lease not found$|^200 application\/json \{("result":\{)?"ID":"-\d+"(,"TTL":-1)?\}+$/,
  },
  {
    reason: "etcd ignores what follows the first object, which may be a second write",
    cases: /"\}(x|\{"key":"Zm9v"\})$/,
    etcd: /^200/,
    keelson: rejected,
  },
  {
    reason: "etcd 3.4 lacks these spellings of the JSON mapping of protobuf",
    before: [3, 6],
    cases: /:"?(Zg|-_-_|-_8|1e2|1E\+2|100\.0|1000e-1|1e1[89]|1\.0|-0)"?[\]}]+$/,
    etcd: rejected,
    keelson: /^(?!400 application\/json error 3$)/,
  },
  {
    reason: "a watch from a negative revision is refused from etcd 3.5 on",
    before: [3, 5],
    cases: /"start_revision":"?-/,
    etcd: /"created":true\}/,
    keelson: /has been compacted/,
  },
  {
    reason: "etcd 3.4 checks a token while authentication is off",
    before: [3, 5],
    cases: /"authorization":"nonsense"/,
    etcd: /invalid auth token/,
    keelson: /^200/,
  },
  {
    reason: "etcd 3.4 takes a body that is not UTF-8",
    before: [3, 6],
    cases: /Latin-1$/,
    etcd: /^200/,
    keelson: rejected,
  },
  {
    reason: "etcd 3.4 takes some values of the wrong type",
    before: [3, 6],
    cases: /:(" 1"|\[\])[\]}]+$/,
    etcd: any,
    keelson: rejected,
  },
  {
    reason: "etcd takes an unknown name of an enum for its first value, and so compares or sorts by something else",
    from: [3, 6],
    cases: /"(sort_order|sort_target|result|target)":"([a-z]*|1)"/,
    etcd: /^200/,
    keelson: rejected,
  },
  {
    reason: "as in etcd 3.4, a repeated field counts once, a lone surrogate is replaced, and null is an empty message",
    from: [3, 6],
    cases: /"key":"Zm9v","key"|\\ud800| null$/,
    etcd: rejected,
    keelson: any,
  },
  {
    reason: "a failed precondition has the status of etcd 3.4",
    from: [3, 6],
    cases: any,
    etcd: /^400 application\/json error 9 /,
    keelson: /^412 /,
    without: /^\d+/g,
  },
  {
    reason: "a wrong path or method has the answer of etcd 3.4",
    from: [3, 6],
    cases: any,
    etcd: /^(501|404) application\/json (error 12 Method Not Allowed|error 5 Not Found|)$/,
    keelson: /^40[45] text\/plain /,
  },
];
