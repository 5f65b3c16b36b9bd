// SelfSubjectReview: tells the client who it is authenticated as.
import { formatTime } from "@keelson/api";
import { withField } from "@keelson/rest";
import { answerObject } from "../../request/answer.ts";
import { reviewHandlers } from "../../rest/review.ts";
import { userInfoOf } from "./user-info.ts";

export const selfSubjectReviewHandlers = reviewHandlers((_parts: unknown, { user, startedMs }, asked) => {
  const created = { ...asked, metadata: { ...asked.metadata, creationTimestamp: formatTime(startedMs) } };
  return answerObject(withField(created, "status", { userInfo: userInfoOf(user) }), 201);
});
