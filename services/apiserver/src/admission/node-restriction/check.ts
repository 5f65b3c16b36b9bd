// The signature shared by NodeRestriction's per-resource checks.
import type { FailureStatus } from "@keelson/api";
import type { Authorizer } from "../../auth/authorizer.ts";
import type { Lookup } from "../../storage/lookup.ts";
import type { AdmissionRequest } from "../admission.ts";

export type CheckContext = {
  /** Name of the node that makes the request. */
  readonly node: string;
  /** The node as it appears in messages: `node "n1"`. */
  readonly who: string;
  readonly lookup: Lookup;
  readonly authorizer: Authorizer;
};

/** Undefined admits the request; a string is the reason for 403 Forbidden. */
export type Verdict = FailureStatus | string | undefined;

export type Check = (request: AdmissionRequest, context: CheckContext) => Promise<Verdict> | Verdict;
