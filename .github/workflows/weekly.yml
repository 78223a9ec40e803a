name: weekly
on:
  schedule: [{cron: "43 2 * * 0"}]
  workflow_dispatch:
permissions: {contents: read}
jobs:
  # The benchmarks with promises (hack/bench/figures.ts). One round judges no regression, which a shared machine could not measure.
  promises:
    strategy:
      fail-fast: false
      matrix:
        benchmarks:
          - stalls --keys 1000000
          - sizes pause network
          - archive convert vault keys follow
          - rebuild busy week moment
          - life idle crowd thousand
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v6
        with: {fetch-depth: 0, persist-credentials: false}
      - uses: ./.github/actions/tools
      - run: sudo apt-get install --yes zstd
      - run: sudo --preserve-env env "PATH=$PATH" make bench ARGS="$BENCHMARKS --rounds 1"
        env:
          BENCHMARKS: ${{ matrix.benchmarks }}
  seeds:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v6
        with: {persist-credentials: false}
      - uses: ./.github/actions/tools
      - name: Search with the seeds of this day
        run: echo "FIRST_SEED=$(date -u +%y%j)0000" | tee --append "$GITHUB_ENV"
      - run: make test-weekly
