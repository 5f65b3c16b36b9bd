# A GitHub workflow that plans each pull request, and keeps one comment on it current. docs/workloads/plan-in-ci.md explains the gate.
# The variable KEELSON_PACKAGE is the URL of Keelson's npm package, and the secret PLAN_KUBECONFIG the kubeconfig of the planning user.
# helm, yq and gh must be on the runner. The job fails if the chart depends on a repository that CHART_REPOSITORIES does not list.
name: plan
on:
  pull_request: { types: [opened, edited, reopened, synchronize] }
concurrency: { group: "plan-${{ github.event.number }}", cancel-in-progress: true }
permissions: { contents: read, pull-requests: write }
jobs:
  plan:
    if: github.event.pull_request.head.repo.full_name == github.repository && github.actor != 'dependabot[bot]'
    runs-on: ubuntu-latest
    steps:
      - uses: actions/setup-node@v4
        with: { node-version: 26 }
      - run: npm install --global "${{ vars.KEELSON_PACKAGE }}"
      - uses: actions/checkout@v4
        with: { persist-credentials: false }
      - env: { CHART_REPOSITORIES: "https://charts.example.com oci://registry.example.com/charts" }
        shell: bash
        run: |
          find charts/shop -maxdepth 1 \( -name 'Chart.*' -o -name 'requirements.*' \) \
            -exec yq --no-doc '.dependencies[].repository | select(.)' {} + | sort -u | while read -r url; do
            [[ -z $url || " $CHART_REPOSITORIES " == *" $url "* ]] || { echo "not allowed: $url"; exit 1; }
            [[ $url != https:* ]] || helm repo add "repository-$((++count))" "$url"
          done
          helm dependency build charts/shop
      - env: { CONFIG: "${{ secrets.PLAN_KUBECONFIG }}", DESCRIPTION: "${{ github.event.pull_request.body }}" }
        run: |
          printf %s "$DESCRIPTION" > "$RUNNER_TEMP/description"
          printenv CONFIG > "$RUNNER_TEMP/kubeconfig"
          keelson plan helm upgrade --install shop charts/shop -n shop -f values/prod.yaml \
            --fail-on degraded --accept scaled-down --accept-from "$RUNNER_TEMP/description" \
            --kubeconfig "$RUNNER_TEMP/kubeconfig" -o markdown > "$RUNNER_TEMP/plan.md"
      - if: ${{ !cancelled() }}
        env: { GH_TOKEN: "${{ github.token }}", NUMBER: "${{ github.event.number }}" }
        run: |
          [ -s "$RUNNER_TEMP/plan.md" ] || echo "The plan failed. See the job's log." > "$RUNNER_TEMP/plan.md"
          export MARK="<!-- keelson plan: $GITHUB_WORKFLOW/$GITHUB_JOB -->"
          issues="repos/$GITHUB_REPOSITORY/issues"
          id=$(gh api --paginate "$issues/$NUMBER/comments" \
            --jq '.[] | select(.user.login == "github-actions[bot]" and (.body | startswith(env.MARK))) | .id' | tail -n 1)
          if [ -n "$id" ]; then set -- -X PATCH "$issues/comments/$id"; else set -- "$issues/$NUMBER/comments"; fi
          { echo "$MARK"; cat "$RUNNER_TEMP/plan.md"; } | gh api --silent "$@" -F body=@-
