# GitHub Actions: the checklist on a staging cluster, every night. It gates no deployment.
# Keep `exec`: GitHub cancels a step by signalling only its shell.
name: lock-staging
on: { schedule: [{ cron: '0 3 * * *' }] }
permissions:
  contents: read
env:
  # The path or URL of the file from `npm pack`.
  FENCEPOST_TARBALL: ${{ vars.FENCEPOST_TARBALL || './chaos/fencepost.tgz' }}
jobs:
  chaos:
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
