name: ci

on:
  push:
    branches: [main]
  pull_request:
  workflow_call: # by release.yml
  schedule:
    - cron: "17 5 * * 1" # weekly: finds vulnerabilities published since the last commit

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true

jobs:
  parts:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: ./.github/actions/runtimes
      - id: list
        shell: bash # with pipefail
        run: | # `core` has all tests of `chart`, and the job `deployments` runs the other two
          names=$(.ci/run --list | jq -Rnc '[inputs | split(" ")[0]] - ["chart", "compose", "skaffold"]')
          echo "names=$names" >>"$GITHUB_OUTPUT"

  verify:
    needs: parts
    name: ${{ matrix.part }}
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.parts.outputs.names) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          fetch-depth: 0 # the upgrade tests build the releases
      - uses: actions/setup-java@d1374f8ac74474200d16ef8ecee22c7ae7a51880 # v6.3.0
        with:
          distribution: temurin
          java-version: "25"
          cache: maven
      - uses: ./.github/actions/maven
      - uses: ./.github/actions/runtimes
      - name: Install micromamba, with which the tests get their S3 servers
        run: |
          "$CONDA/bin/conda" create -y -q -p "$RUNNER_TEMP/mamba" --override-channels -c conda-forge micromamba=2.9.0
          sudo ln -s "$RUNNER_TEMP/mamba/bin/micromamba" /usr/local/bin/
      - name: Install the kind for which the node image of kind-config.yaml is built
        run: go install sigs.k8s.io/kind@v0.34.0
      - run: .ci/run --shard "$PART" # on kind
        env:
          PART: ${{ matrix.part }}
          REPLOG_SEED: ${{ github.run_number }}

  macos:
    runs-on: macos-26
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-java@d1374f8ac74474200d16ef8ecee22c7ae7a51880 # v6.3.0
        with:
          distribution: temurin
          java-version: "25"
          cache: maven
      - uses: ./.github/actions/maven
      - uses: ./.github/actions/runtimes
      - run: mvn -B -ntp verify

  vulnerabilities:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-java@d1374f8ac74474200d16ef8ecee22c7ae7a51880 # v6.3.0
        with:
          distribution: temurin
          java-version: "25"
          cache: maven
      - uses: ./.github/actions/maven
      - run: mvn -B -ntp -Plint,sbom validate
      - uses: google/osv-scanner-action/osv-scanner-action@b063649de1d90608953d3544d68935524358a428 # v2.8.1
        with:
          scan-args: |-
            scan
            source
            --config=src/build/osv-scanner.toml
            --lockfile=target/bom.json

  deployments:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-java@d1374f8ac74474200d16ef8ecee22c7ae7a51880 # v6.3.0
        with:
          distribution: temurin
          java-version: "25"
          cache: maven
      - uses: ./.github/actions/maven
      - uses: ./.github/actions/runtimes
      - name: Install Helm 3, Helm 4 and Skaffold
        working-directory: ${{ runner.temp }}
        run: |
          mkdir bin helm4
          curl -fsSL https://get.helm.sh/helm-v3.19.0-linux-amd64.tar.gz | tar -xzC bin --strip-components 1
          curl -fsSL https://get.helm.sh/helm-v4.2.0-linux-amd64.tar.gz | tar -xzC helm4 --strip-components 1
          curl -fsSLo bin/skaffold https://storage.googleapis.com/skaffold/releases/v2.19.0/skaffold-linux-amd64
          chmod +x bin/skaffold
          echo "$PWD/bin" >>"$GITHUB_PATH"
      - run: kind create cluster --config kind-config.yaml
      - run: .ci/run compose skaffold
      - run: PATH=$RUNNER_TEMP/helm4:$PATH .ci/deployments helm skaffold
