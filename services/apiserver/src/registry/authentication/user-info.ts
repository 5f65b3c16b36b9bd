// The user in the status of a review.
import type { UserInfo } from "@keelson/rest";

/** UserInfo as the API shows it: empty parts left out. */
export function userInfoOf(user: UserInfo): unknown {
  return {
    username: user.name,
    ...(user.uid === "" ? {} : { uid: user.uid }),
    groups: user.groups,
    ...(Object.keys(user.extra).length === 0 ? {} : { extra: user.extra }),
  };
}
