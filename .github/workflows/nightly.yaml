# The test commands that are too slow for every commit. The seed changes every night.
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
    timeout-minutes: 300
    strategy:
      fail-fast: false
      matrix:
        command:
          - test:release -- --shard 1/2
          - test:release -- --shard 2/2
          - test:soak -- --seed ${{ github.run_number }} faults-plans fault-samples fuzz-undo
          - test:soak -- mutations-unit mutations-servers mutations-faults
          - test:soak -- --seed ${{ github.run_number }} long-plans long-replicas long-terraform long-admission
          - test:soak -- --seed ${{ github.run_number }} long-placement long-evacuation long-task-flow long-migration long-kafka
          - test:soak -- --seed ${{ github.run_number }} long-models long-git-models long-plan-model long-shared-cluster long-two-sites long-opposite-runs
          - test:soak -- long-load
          - bench -- flow flow-hour
          - bench -- placement placement-idle migration migration-large
          - bench -- scale retained commands image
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
      - run: npm ci
      # The tests install Debian packages, build images and start a kubelet, all of which needs root.
      - run: sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" npm run ${{ matrix.command }}
  # The jobs above use the newest supported Kubernetes version. Binaries on the PATH take precedence over that default.
  oldest-kubernetes:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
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
      - run: npm ci
      - run: sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" npm run test:full -- integration
