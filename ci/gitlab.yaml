# A release gate for GitLab. Include it in .gitlab-ci.yml.
# A merge request is judged on its tests in the lab. A release also needs the audit of the staging cluster.
# The caches only save time: without them, the decisions are the same.
# Set the masked variable CHAOS_PASSWORD. A daily pipeline finds changes to the cluster between releases.
# The program runs in a private network. A runner that uses Docker needs `privileged = true`, which GitLab's own runners have.
# If your pipeline declares `stages`, they must include `test` and `deploy`.
.locks:
  stage: test
  image: node:22
  timeout: 45m
  variables:
    # The path or URL of the file from `npm pack`. A project variable overrides it.
    FENCEPOST_TARBALL: ./chaos/fencepost.tgz
    # GitLab caches only files in the project.
    XDG_CACHE_HOME: $CI_PROJECT_DIR/.cache
  before_script:
    - npm install --global "$FENCEPOST_TARBALL"
    # Build the program. Replace this line for other languages.
    - if [ -f package-lock.json ]; then npm ci; elif [ -f package.json ]; then npm install; fi
    # Delete old results.
    - mkdir -p fencepost-runs && find fencepost-runs -mindepth 1 -maxdepth 1 -mtime +14 -exec rm -r {} +
  after_script:
    # The output of the program may contain secrets, and a cache cannot exclude files.
    - find fencepost-runs -name '*.log' -delete
  artifacts:
    when: always
    paths: [fencepost-runs/]
    exclude: ['fencepost-runs/**/*.log']
    reports:
      junit: fencepost-runs/checklist.xml
locks-lab:
  extends: .locks
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
  cache:
    - { key: fencepost-lab, paths: [fencepost-runs/], when: always }
    - { key: fencepost-servers, paths: [.cache/fencepost/servers/], when: always }
  script:
    - fencepost checklist --collect --tests-only --deadline 30m
  artifacts:
    reports:
      junit: fencepost-runs/latest/junit.xml
locks-staging:
  extends: .locks
  tags: [staging] # The tag of a runner that reaches the cluster.
  rules:
    - if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
  resource_group: staging-chaos
  timeout: 55m
  variables:
    # GitLab skips `after_script` if the job times out, so the script must time out first.
    RUNNER_SCRIPT_TIMEOUT: 40m
    RUNNER_AFTER_SCRIPT_TIMEOUT: 10m
    FENCEPOST_CONFIG: chaos/config.yaml
    FAULTS: lose-replica,lose-primary # On etcd and ZooKeeper: lose-replica,change-leader
  cache:
    - { key: fencepost-staging, paths: [fencepost-runs/], when: always }
    - { key: fencepost-servers, paths: [.cache/fencepost/servers/], when: always }
  script:
    # Restore the cluster if the runner of an earlier job was lost.
    - chmod 600 "$FENCEPOST_CONFIG" && fencepost heal --context staging
    - chaos/permit # Your script that sets the permission key.
    - fencepost checklist --collect --context staging --allow "$FAULTS" --deadline 30m -o junit > fencepost-runs/checklist.xml
  after_script:
    # The output of the program may contain secrets. `heal` must run even if this fails.
    - find fencepost-runs -name '*.log' -delete || true
    # Restore the cluster, also if this job was cancelled. GitLab ignores the exit code here, so the next job checks again.
    - fencepost heal --context staging
release:
  stage: deploy
  needs: [locks-staging]
  rules:
    - if: $CI_PIPELINE_SOURCE == "push" && $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
  script:
    - echo "put the deployment here"
