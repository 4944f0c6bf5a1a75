# A release gate for GitHub Actions. Save it as .github/workflows/lock-safety.yaml.
# A pull request is judged on its tests in the lab. A release also needs the audit of the staging cluster.
# The caches only save time: without them, the decisions are the same.
# Keep `exec`: GitHub cancels a step by signalling only its shell.
name: lock-safety
on:
  pull_request:
  push:
    branches: [main]
  workflow_dispatch:
  schedule:
    - cron: '17 4 * * *' # Finds changes to the cluster between releases.
permissions:
  contents: read
env:
  # The path or URL of the file from `npm pack`.
  FENCEPOST_TARBALL: ${{ vars.FENCEPOST_TARBALL || './chaos/fencepost.tgz' }}
jobs:
  lab:
    if: github.event_name == 'pull_request'
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v6
        with: { node-version: 22 }
      - run: npm install --global "$FENCEPOST_TARBALL"
      - name: Permit the private network of the program
        run: sudo sysctl --ignore --write kernel.apparmor_restrict_unprivileged_userns=0
      - name: Build the program # Replace this step for other languages.
        run: if [ -f package-lock.json ]; then npm ci; elif [ -f package.json ]; then npm install; fi
      - uses: actions/cache/restore@v5
        with:
          path: fencepost-runs
          key: fencepost-lab-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: fencepost-lab-
      - uses: actions/cache@v5
        with:
          path: ~/.cache/fencepost/servers
          key: fencepost-servers-${{ runner.os }}-${{ hashFiles('fencepost.*.yaml') }}
      - name: Delete old results
        run: mkdir -p fencepost-runs && find fencepost-runs -mindepth 1 -maxdepth 1 -mtime +14 -exec rm -r {} +
      - run: exec fencepost checklist --collect --tests-only --deadline 30m -o md >> "$GITHUB_STEP_SUMMARY"
      - name: Delete the output of the program, which may contain secrets
        if: always()
        run: test ! -d fencepost-runs || find fencepost-runs -name '*.log' -delete
      - if: always()
        uses: actions/cache/save@v5
        with:
          path: fencepost-runs
          key: fencepost-lab-${{ github.run_id }}-${{ github.run_attempt }}
      - if: always()
        uses: actions/upload-artifact@v6
        with:
          name: lock-safety
          path: |
            fencepost-runs
            !fencepost-runs/**/*.log
  staging:
    if: github.event_name != 'pull_request'
    runs-on: self-hosted # It must reach the cluster, and permit user namespaces.
    timeout-minutes: 45
    concurrency:
      group: staging-chaos
      queue: max # Otherwise, a scheduled run cancels a release that is waiting.
    env:
      FENCEPOST_CONFIG: chaos/config.yaml
      CHAOS_PASSWORD: ${{ secrets.CHAOS_PASSWORD }}
      FAULTS: lose-replica,lose-primary # On etcd and ZooKeeper: lose-replica,change-leader
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v6
        with: { node-version: 22 }
      - run: npm install --global "$FENCEPOST_TARBALL"
      - name: Build the program # Replace this step for other languages.
        run: if [ -f package-lock.json ]; then npm ci; elif [ -f package.json ]; then npm install; fi
      - uses: actions/cache/restore@v5
        with:
          path: fencepost-runs
          key: fencepost-staging-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: fencepost-staging-
      - name: Delete old results
        run: mkdir -p fencepost-runs && find fencepost-runs -mindepth 1 -maxdepth 1 -mtime +14 -exec rm -r {} +
      - name: Restore the cluster if the runner of an earlier job was lost
        run: chmod 600 "$FENCEPOST_CONFIG" && exec fencepost heal --context staging
      - run: chaos/permit # Your script that sets the permission key.
      - run: exec fencepost checklist --collect --context staging --allow "$FAULTS" --deadline 30m -o md >> "$GITHUB_STEP_SUMMARY"
      - name: Restore the cluster, also if this job was cancelled
        if: always()
        run: exec fencepost heal --context staging
      - name: Delete the output of the program, which may contain secrets
        if: always()
        run: test ! -d fencepost-runs || find fencepost-runs -name '*.log' -delete
      - if: always()
        uses: actions/cache/save@v5
        with:
          path: fencepost-runs
          key: fencepost-staging-${{ github.run_id }}-${{ github.run_attempt }}
      - if: always()
        uses: actions/upload-artifact@v6
        with:
          name: lock-safety
          path: |
            fencepost-runs
            !fencepost-runs/**/*.log
  release:
    needs: staging
    if: github.event_name == 'push' && github.ref == 'refs/heads/main'
    runs-on: ubuntu-24.04
    steps:
      - run: echo "put the deployment here"
