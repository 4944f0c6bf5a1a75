# A release gate for GitHub Actions: .github/workflows/lock-safety.yaml of your service.
# It audits the lock servers, runs the scenarios, and judges the checklist; `release` waits for all three.
name: lock-safety
on:
  push:
    branches: [main]
  schedule:
    - cron: '17 4 * * *'
jobs:
  locks:
    runs-on: ubuntu-latest
    defaults:
      run:
        shell: bash
    env:
      FENCEPOST_TARBALL: ./vendor/fencepost-0.1.0.tgz # path or URL of the file from `npm pack`
      FENCEPOST_TARGET: ${{ vars.LOCK_TARGET }} # redis://auditor@redis.internal:6379
      FENCEPOST_PASSWORD: ${{ secrets.LOCK_PASSWORD }}
      FENCEPOST_PROFILE: fencepost.profile.yaml
      FENCEPOST_WAIVERS: fencepost.waivers.yaml
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 22
      - name: Install fencepost
        run: npm install --global "$FENCEPOST_TARBALL"
      - name: Install servers for the scenarios
        run: fencepost lab install
      - name: Audit
        run: fencepost audit -o json > audit.json
      - name: Scenarios
        if: ${{ !cancelled() }}
        run: fencepost run scenarios --lab --matrix redis --junit scenarios.xml --summary scenarios.md
      - name: Checklist
        if: ${{ !cancelled() }}
        run: fencepost checklist --audit audit.json -o md | tee checklist.md >> "$GITHUB_STEP_SUMMARY"
      - name: Keep the evidence
        if: ${{ !cancelled() }}
        uses: actions/upload-artifact@v4
        with:
          name: lock-safety
          path: |
            audit.json
            checklist.md
            scenarios.xml
            fencepost-runs/
  release:
    needs: locks
    runs-on: ubuntu-latest
    steps:
      - run: echo "put the release here"
