name: nightly
on:
  schedule: [{cron: "17 1 * * *"}]
  workflow_dispatch:
permissions: {contents: read}
jobs:
  audit:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v6
        with: {persist-credentials: false}
      - uses: ./.github/actions/tools
      - run: make audit
  coverage:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
        with: {fetch-depth: 0, persist-credentials: false}
      - uses: ./.github/actions/tools
      - run: sudo --preserve-env env "PATH=$PATH" make coverage
      - uses: actions/upload-artifact@v4
        with: {name: coverage, path: coverage}
  test-all:
    strategy:
      fail-fast: false
      matrix: {part: [1, 2, 3, 4, 5, 6]}
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v6
        with: {fetch-depth: 0, persist-credentials: false}
      - uses: ./.github/actions/tools
      - uses: actions/setup-python@v6
        with: {python-version-file: .python-version}
      - uses: actions/setup-java@v5
        with: {distribution: temurin, java-version: 25}
      - name: Search with the seeds of this day
        run: echo "FIRST_SEED=$(date -u +%y%j)0000" | tee --append "$GITHUB_ENV"
      - run: sudo --preserve-env env "PATH=$PATH" make test-all PART="$PART"
        env:
          PART: ${{ matrix.part }}/${{ strategy.job-total }}
