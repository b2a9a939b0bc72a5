name: CI
on:
  push: { branches: [main] }
  pull_request:
  schedule:
    # New vulnerabilities are published even when the code does not change.
    - cron: '17 4 * * *'
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        node: ['20.19', '22', '24']
        shard: [1/4, 2/4, 3/4, 4/4]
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
          key: binaries-${{ runner.os }}-${{ hashFiles('local/binaries/versions.ts', 'local/build/**') }}
      - run: npm ci
      # The tests install Debian packages.
      - run: sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" npm run test:full -- --shard ${{ matrix.shard }}
  audit:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with: { persist-credentials: false }
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with: { node-version: '24' }
      # The signatures are those of the installed packages.
      - run: npm ci --ignore-scripts
      - run: npm run audit
      - run: npm audit signatures
  # Scans for known vulnerable code patterns.
  code:
    runs-on: ubuntu-24.04
    permissions:
      contents: read
      security-events: write
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with: { persist-credentials: false }
      - uses: github/codeql-action/init@9e907b5e64f6b83e7804b09294d44122997950d6 # v4.32.3
        with: { languages: javascript-typescript, queries: security-extended }
      - uses: github/codeql-action/analyze@9e907b5e64f6b83e7804b09294d44122997950d6 # v4.32.3
