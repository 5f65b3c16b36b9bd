# A GitLab job that plans each merge request, and comments on it. docs/workloads/plan-in-ci.md explains the gate.
# PLAN_IMAGE needs Node.js, helm, curl and Keelson. PLAN_KUBECONFIG is a variable of the type File. PLAN_TOKEN is a project access
# token with the role Reporter and the scope api, because a job's own token cannot write comments.
# Build the chart's dependencies first, as plan-github.yaml does. An edit of the description starts no pipeline, so run a new one.
plan:
  image: $PLAN_IMAGE
  rules: [{ if: $CI_PIPELINE_SOURCE == "merge_request_event" }]
  script:
    - printf %s "$CI_MERGE_REQUEST_DESCRIPTION" > /tmp/description
    - keelson plan helm upgrade --install shop charts/shop -n shop -f values/prod.yaml
      --fail-on degraded --accept scaled-down --accept-from /tmp/description
      --kubeconfig "$PLAN_KUBECONFIG" -o markdown > /tmp/plan.md || code=$?
    - test -s /tmp/plan.md || echo "The plan failed. See the log of the job." > /tmp/plan.md
    - curl --fail --silent --show-error --output /dev/null --header "PRIVATE-TOKEN:$PLAN_TOKEN" --form "body=</tmp/plan.md"
      "$CI_API_V4_URL/projects/$CI_PROJECT_ID/merge_requests/$CI_MERGE_REQUEST_IID/notes"
    - exit "${code:-0}"
