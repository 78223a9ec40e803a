name: test
on:
  push: {branches: [main]}
  pull_request:
  workflow_call:
permissions: {contents: read}
jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v6
        with: {fetch-depth: 0, persist-credentials: false}
      - uses: ./.github/actions/tools
      - run: make docs
      # The API servers of the tests run in namespaces of Linux, which need root.
      - run: sudo --preserve-env env "PATH=$PATH" make test test-processes
