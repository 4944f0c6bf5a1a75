# A release gate for GitLab: include it in .gitlab-ci.yml of your service.
# LOCK_TARGET and FENCEPOST_PASSWORD are variables of the project, the second one masked.
locks:
  image: node:22
  variables:
    FENCEPOST_TARBALL: ./vendor/fencepost-0.1.0.tgz # path or URL of the file from `npm pack`
    FENCEPOST_TARGET: $LOCK_TARGET
    FENCEPOST_PROFILE: fencepost.profile.yaml
    FENCEPOST_WAIVERS: fencepost.waivers.yaml
  script:
    - npm install --global "$FENCEPOST_TARBALL"
    - fencepost lab install
    - failed=0
    - fencepost audit -o json > audit.json || failed=$?
    - fencepost run scenarios --lab --matrix redis --junit scenarios.xml || failed=$?
    - fencepost checklist --audit audit.json -o md > checklist.md || failed=$?
    - exit "$failed"
  artifacts:
    when: always
    paths: [audit.json, checklist.md, fencepost-runs/]
    reports:
      junit: scenarios.xml
release:
  needs: [locks]
  script:
    - echo "put the release here"
