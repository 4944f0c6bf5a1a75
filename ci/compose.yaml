# GitHub Actions: the checklist on a private copy of the repository's Compose file, for each pull request.
# Save it as .github/workflows/lock-chaos.yaml.
# Keep `exec`: GitHub cancels a step by signalling only its shell.
name: lock-chaos
on: pull_request
permissions:
  contents: read
env:
  # The path or URL of the file from `npm pack`.
  FENCEPOST_TARBALL: ${{ vars.FENCEPOST_TARBALL || './chaos/fencepost.tgz' }}
jobs:
  chaos:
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
          key: fencepost-compose-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: fencepost-compose-
      - name: Delete old results
        run: mkdir -p fencepost-runs && find fencepost-runs -mindepth 1 -maxdepth 1 -mtime +14 -exec rm -r {} +
      - run: exec fencepost checklist --collect --compose . --deadline 30m -o md >> "$GITHUB_STEP_SUMMARY"
      - if: always()
        run: exec fencepost heal
      - name: Delete the output of the program, which may contain secrets
        if: always()
        run: test ! -d fencepost-runs || find fencepost-runs -name '*.log' -delete
      - if: always()
        uses: actions/cache/save@v5
        with:
          path: fencepost-runs
          key: fencepost-compose-${{ github.run_id }}-${{ github.run_attempt }}
      - if: always()
        uses: actions/upload-artifact@v6
        with:
          name: lock-safety
          path: |
            fencepost-runs
            !fencepost-runs/**/*.log
