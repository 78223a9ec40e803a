name: Tools
description: Puts Node, Go and micromamba on the PATH. make installs the rest.
runs:
  using: composite
  steps:
    - uses: actions/setup-node@v6
      with: {node-version: 26, package-manager-cache: false}
    - uses: actions/setup-go@v6
      with: {go-version-file: hack/kubernetes/build/go.mod, cache: false}
    - uses: mamba-org/setup-micromamba@v2
      with: {init-shell: none}
