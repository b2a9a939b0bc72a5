name: CI
on:
  push: { branches: [main] }
  pull_request:
  schedule:
    # Known vulnerabilities appear without a commit.
    - cron: '17 4 * * *'
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      # One version of Node does everything; the others do what may differ between them.
      matrix:
        include:
          - { node: '24', steps: '' }
          - { node: '22', steps: build unit smoke }
          - { node: '20.19', steps: build unit smoke }
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with: { persist-credentials: false }
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with: { node-version: '${{ matrix.node }}' }
      - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
        with: { go-version: '1.26' }
      - uses: hashicorp/setup-terraform@b9cd54a3c349d3f38e8881555d616ced269862dd # v3.1.2
        with: { terraform_version: 1.11.4, terraform_wrapper: false }
      - uses: actions/cache@0057852bfaa89a56745cba8c7296529d2fc39830 # v4.3.0
        with:
          path: ~/.cache/drover
          key: binaries-${{ runner.os }}-${{ hashFiles('local/versions.ts', 'local/build/**') }}
      - run: npm ci && npm test -- ${{ matrix.steps }}
  audit:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with: { persist-credentials: false }
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with: { node-version: '24' }
      - run: npm run audit
      - run: npm audit signatures
  # Looks for patterns of code that are known to be exploited.
  code:
    runs-on: ubuntu-24.04
    permissions:
      contents: read
      security-events: write
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with: { persist-credentials: false }
      - uses: github/codeql-action/init@181d5eefc20863364f96762470ba6f862bdef56b # v3.29.2
        with: { languages: javascript-typescript, queries: security-extended }
      - uses: github/codeql-action/analyze@181d5eefc20863364f96762470ba6f862bdef56b # v3.29.2
