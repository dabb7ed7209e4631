name: Prepare the container
description: Installs the tools that `.ci/run` needs. The tests install their own servers.
runs:
  using: composite
  steps:
    - run: |
        git config --global --add safe.directory "$GITHUB_WORKSPACE"
        apt-get update && apt-get install -y --no-install-recommends iproute2 sudo
      shell: bash
    - uses: mamba-org/setup-micromamba@v2
      with:
        init-shell: none
        micromamba-binary-path: /usr/local/bin/micromamba
    - uses: actions/setup-go@v6
      with:
        go-version: stable
        cache: false
