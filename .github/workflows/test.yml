name: test
on:
  push: {branches: [main]}
  pull_request:
  workflow_call:
permissions: {contents: read}
jobs:
  lint:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v6
        with: {fetch-depth: 0, persist-credentials: false}
      - uses: ./.github/actions/tools
      - run: make lint docs
  test:
    strategy:
      fail-fast: false
      matrix: {target: [test, test-processes, test-stories]}
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v6
        with: {fetch-depth: 0, persist-credentials: false}
      - uses: ./.github/actions/tools
      # The API servers of the tests run in namespaces of Linux, which need root.
      - run: sudo --preserve-env env "PATH=$PATH" make "$TARGET"
        env:
          TARGET: ${{ matrix.target }}
  image:
    strategy:
      matrix: {runner: [ubuntu-24.04, ubuntu-24.04-arm]}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v6
        with: {persist-credentials: false}
      - run: docker build --tag raftsman:dev .
      - name: A member starts in the image, and its backup is whole
        run: |
          docker run --detach --name member raftsman:dev node --data-dir /tmp/data
          trap 'docker logs member' EXIT
          timeout 60 sh -c 'until docker exec member node /app/main.mjs archive save --endpoints http://127.0.0.1:2379 /tmp/backup; do sleep 1; done'
          docker exec member node /app/main.mjs archive verify /tmp/backup
  # This job has not run yet.
  kind:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with: {persist-credentials: false}
      - uses: ./.github/actions/tools
      - run: |
          micromamba create --yes --prefix "$RUNNER_TEMP/tools" --channel conda-forge kubernetes-kind kubernetes-helm kubernetes-client
          echo "$RUNNER_TEMP/tools/bin" >>"$GITHUB_PATH"
      - name: Copy the manifest and the commands from the README
        run: |
          sed -n '/^`\{3\}yaml$/,/^`/{/^`/!p;}' README.md >demo.yaml
          for recipe in install-on-kind copy-plugin quick-start; do
            sed -n "/^<!-- recipe: $recipe -->/,/^\`*\$/{/^[<\`]/!p;}" README.md docs/start/install.md
          done >readme.sh
      - run: bash -eux readme.sh | tee readme.log
        shell: bash
      - run: test "$(tail -n 2 readme.log | xargs)" = '/shop/apples 3'
