# Tests that are too slow for every commit: long fuzzing runs, fault injection at every boundary, and overload tests.
# The random seeds change every night and are printed, so that failures can be reproduced.
name: Nightly
on:
  schedule:
    - cron: '41 1 * * *'
  workflow_dispatch:
permissions:
  contents: read
jobs:
  nightly:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    strategy:
      fail-fast: false
      matrix:
        command:
          # A test that passes only on retry counts as a failure here.
          - test -- --strict --nightly
          - fuzz -- --cases 100000
          - faults -- --faults 330 --seed ${{ github.run_number }}
          - faults -- --faults 120 --replicas 2 --seed ${{ github.run_number }}
          - faults -- terraform --seed ${{ github.run_number }}
          - faults -- flow --at statements
          - faults -- flow --at boundaries
          - bench -- flow flow-hour
          - demo:operator
          - test:placement:nightly
          - demo:placement
          - faults -- migration --sides before
          - faults -- migration --sides after
          - faults -- migration --kafka
          - schedules:migration
          - bench -- migration migration-large
          - bench -- scale retained commands image
          - mutation-check
          - test:big -- --exclude 'test/release/{manual,screenshots,site,terraform,upgrade}/**'
          # Runs every command in the manual, and tests the site in the runner's preinstalled Chrome.
          - test:big -- test/release/manual test/release/screenshots test/release/site
          - test:big -- test/release/upgrade
          # Both engines with a real provider, and 500 runs at once.
          - test:big -- test/release/terraform
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        # Fetch all commits, because the upgrade tests build an older version.
        with: { persist-credentials: false, fetch-depth: 0 }
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with: { node-version: '24' }
      - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
        with: { go-version: '1.26' }
      - uses: hashicorp/setup-terraform@b9cd54a3c349d3f38e8881555d616ced269862dd # v3.1.2
        with: { terraform_version: 1.11.4, terraform_wrapper: false }
      - if: contains(matrix.command, 'test/release/screenshots')
        run: sudo apt-get update && sudo apt-get install --yes --no-install-recommends prometheus
      - run: npm ci && npm run ${{ matrix.command }}
  # The jobs above use the newest supported Kubernetes version. Binaries on the PATH take precedence over that default.
  oldest-kubernetes:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with: { persist-credentials: false }
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with: { node-version: '24' }
      - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
        with: { go-version: '1.26' }
      - uses: hashicorp/setup-terraform@b9cd54a3c349d3f38e8881555d616ced269862dd # v3.1.2
        with: { terraform_version: 1.11.4, terraform_wrapper: false }
      - working-directory: /usr/local/bin
        run: |
          for name in kube-apiserver kube-controller-manager kube-scheduler; do
            url="https://dl.k8s.io/v1.31.4/bin/linux/amd64/$name"
            sudo curl -fsSLO "$url"
            echo "$(curl -fsSL "$url.sha256")  $name" | sha256sum --check
            sudo chmod +x "$name"
          done
      - run: npm ci && npm test -- build programs systems integration
