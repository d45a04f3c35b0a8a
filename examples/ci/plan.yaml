# A GitHub Actions workflow that comments on a pull request with what it will do to the Proxmox cluster.
# Copy it to .github/workflows/ in the repository with your manifests.
# It reads plain manifests. For a HelmRelease, see docs/guides/gitops.md#checking-a-helmrelease.
name: Plan
on:
  pull_request:
    paths: [apps/proxmox/**]

permissions:
  contents: read
  pull-requests: write

env:
  MANIFESTS: apps/proxmox # one BalancePolicy, and any NodeMaintenances
  SNAPSHOT: snapshots/lab.json # from `cslb snapshot`; it has all guest configurations, so keep it private
  CSLB_PACKAGE: tools/pve-cslb-operator.tgz # the npm package of a release, or from `npm pack`

defaults:
  run:
    shell: bash

jobs:
  plan:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@d23441a48e516b6c34aea4fa41551a30e30af803 # v6.1.0
        with:
          fetch-depth: 2 # the merge commit, and its first parent in the target branch
          persist-credentials: false
      - uses: actions/setup-node@249970729cb0ef3589644e2896645e5dc5ba9c38 # v6.5.0
        with:
          node-version: 24
      - name: Install cslb
        run: npm install --global "./$CSLB_PACKAGE"
      - name: Validate
        run: cslb validate "$MANIFESTS"
      - name: Plan
        run: |
          git worktree add --quiet --detach "$RUNNER_TEMP/base" HEAD^1
          mkdir -p "$RUNNER_TEMP/base/$MANIFESTS" # stays empty if the pull request adds the directory
          cslb plan --snapshot "$SNAPSHOT" --policy "$MANIFESTS" --compare "$RUNNER_TEMP/base/$MANIFESTS" \
            --strict --output markdown | tee "$RUNNER_TEMP/plan.md" >> "$GITHUB_STEP_SUMMARY"
      - name: Comment
        if: ${{ !cancelled() }} # also after warnings
        env:
          GH_TOKEN: ${{ github.token }}
          PULL_REQUEST: ${{ github.event.pull_request.html_url }}
        run: |
          # Replace an earlier plan even if there is no new one, because it no longer applies.
          [ -s "$RUNNER_TEMP/plan.md" ] || echo 'There is no plan: see the failed check.' > "$RUNNER_TEMP/plan.md"
          gh pr comment "$PULL_REQUEST" --edit-last --create-if-none --body-file "$RUNNER_TEMP/plan.md"
