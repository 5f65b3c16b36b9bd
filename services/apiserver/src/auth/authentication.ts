// The result type shared by all authenticators.
import type { PodIdentity } from "@keelson/api";
import type { UserInfo } from "@keelson/rest";

/** `reason` appears in TokenReviews. The client itself only sees `Unauthorized`. */
export type Authentication =
  /** `audiences` are the requested audiences that the credential is valid for; undefined if it has none. */
  | {
      readonly ok: true;
      readonly user: UserInfo;
      readonly audiences?: readonly string[] | undefined;
      /** The pod of this cluster that the credential is bound to. */
      readonly pod?: PodIdentity | undefined;
    }
  | { readonly ok: false; readonly reason: string };
