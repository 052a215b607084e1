name: release

# The tag v1.2.3 publishes version 1.2.3: docs/internals/releasing.md
on:
  push:
    tags: ["v*"]

permissions:
  contents: read

concurrency:
  group: ${{ github.ref }}

env:
  # The repository's variables REGISTRY and REGISTRY_USER and its secret REGISTRY_PASSWORD select another registry.
  REGISTRY: ${{ vars.REGISTRY || 'ghcr.io' }}
  REGISTRY_USER: ${{ vars.REGISTRY_USER || github.actor }}
  HELM_PACKAGE: kubernetes-helm=4.2.0 # as in .ci/needs.sh

jobs:
  checks:
    uses: ./.github/workflows/ci.yml

  build:
    needs: checks
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    outputs:
      version: ${{ steps.names.outputs.version }}
      image: ${{ steps.names.outputs.image }}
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
      - id: names
        run: |
          version=${GITHUB_REF_NAME#v}
          grep -qx "  <version>$version</version>" pom.xml || {
            echo "pom.xml has another version than the tag $GITHUB_REF_NAME: create tags with src/build/release" >&2
            exit 1
          }
          # names of images are lower case
          echo "version=$version" >>"$GITHUB_OUTPUT"
          echo "image=$REGISTRY/${GITHUB_REPOSITORY,,}" >>"$GITHUB_OUTPUT"
      - name: Install Helm 4
        run: |
          "$CONDA/bin/conda" create -y -q -p "$RUNNER_TEMP/helm4" --override-channels -c conda-forge "$HELM_PACKAGE"
          echo "$RUNNER_TEMP/helm4/bin" >>"$GITHUB_PATH"
      - run: mvn -B -ntp -Plint,sbom -DskipTests package
      - run: mvn -B -ntp -f client/java package
      - name: Collect the files of the release, and try them
        env:
          VERSION: ${{ steps.names.outputs.version }}
          IMAGE: ${{ steps.names.outputs.image }}
        run: |
          src/build/package "$VERSION" "$IMAGE" "$GITHUB_REPOSITORY"
          src/build/try-release "$VERSION" "$IMAGE"
      - uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
        with:
          name: release
          path: target/release
          if-no-files-found: error

  # Publishes the Java client and the container for tests to the Maven registry of the GitHub repository.
  client:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: read
      packages: write
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-java@d1374f8ac74474200d16ef8ecee22c7ae7a51880 # v6.3.0
        with:
          distribution: temurin
          java-version: "25"
          server-id: github
      - uses: ./.github/actions/maven
      - run: |
          for module in client/java testcontainers; do
            mvn -B -ntp -f "$module" deploy -DaltDeploymentRepository="github::https://maven.pkg.github.com/$GITHUB_REPOSITORY"
          done
        env:
          GITHUB_TOKEN: ${{ github.token }}

  # Each platform builds its own image, because the class cache in the image is valid only for one platform.
  image:
    needs: build
    strategy:
      matrix:
        include:
          - platform: amd64
            runner: ubuntu-24.04
          - platform: arm64
            runner: ubuntu-24.04-arm
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    permissions:
      contents: read
      packages: write
    env:
      VERSION: ${{ needs.build.outputs.version }}
      IMAGE: ${{ needs.build.outputs.image }}:${{ needs.build.outputs.version }}-${{ matrix.platform }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: docker build --build-arg VERSION="$VERSION" --build-arg REVISION="$GITHUB_SHA" -t "$IMAGE" .
      - run: docker run --rm "$IMAGE" --version
      - uses: actions/setup-java@d1374f8ac74474200d16ef8ecee22c7ae7a51880 # v6.3.0
        with:
          distribution: temurin
          java-version: "25"
      - uses: ./.github/actions/maven
      - run: mvn -B -ntp -f testcontainers verify -Ddocker -Dreplog.image="$IMAGE"
      - run: echo "$PASSWORD" | docker login "$REGISTRY" --username "$REGISTRY_USER" --password-stdin
        env:
          PASSWORD: ${{ secrets.REGISTRY_PASSWORD || secrets.GITHUB_TOKEN }}
      - run: docker push "$IMAGE"

  publish:
    needs: [build, image, client]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write # the release
      packages: write # the image and the chart
    outputs:
      digest: ${{ steps.image.outputs.digest }}
    env:
      VERSION: ${{ needs.build.outputs.version }}
      IMAGE: ${{ needs.build.outputs.image }}
    steps:
      - uses: actions/download-artifact@9000827ccba6bdab643e8b6fd33ac0654aef8333 # v8.0.2
        with:
          name: release
          path: release
      - name: Install Helm 4
        run: |
          "$CONDA/bin/conda" create -y -q -p "$RUNNER_TEMP/helm4" --override-channels -c conda-forge "$HELM_PACKAGE"
          echo "$RUNNER_TEMP/helm4/bin" >>"$GITHUB_PATH"
      - run: | # Helm 4 logs in to a host, without a path
          echo "$PASSWORD" | docker login "$REGISTRY" --username "$REGISTRY_USER" --password-stdin
          echo "$PASSWORD" | helm registry login "${REGISTRY%%/*}" --username "$REGISTRY_USER" --password-stdin
        env:
          PASSWORD: ${{ secrets.REGISTRY_PASSWORD || secrets.GITHUB_TOKEN }}
      - id: image
        run: |
          docker buildx imagetools create --tag "$IMAGE:$VERSION" "$IMAGE:$VERSION-amd64" "$IMAGE:$VERSION-arm64"
          digest=$(docker buildx imagetools inspect "$IMAGE:$VERSION" --format '{{json .Manifest}}' | jq -er .digest)
          echo "digest=$digest" >>"$GITHUB_OUTPUT"
      - run: helm push "release/replog-$VERSION.tgz" "oci://$IMAGE/charts"
      - run: gh release create "$GITHUB_REF_NAME" release/* --verify-tag --title "replog $VERSION" --notes "$NOTES"
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
          NOTES: "Changes: [CHANGELOG.md](${{ github.server_url }}/${{ github.repository }}/blob/${{ github.ref_name }}/CHANGELOG.md). Image: `${{ env.IMAGE }}@${{ steps.image.outputs.digest }}`"

  # Signs with the identity of this workflow, without a key. It runs after publish, so that its failure leaves a whole release.
  # In a private repository, GitHub stores attestations only for Enterprise Cloud: there, set the variable ATTEST to true.
  attest:
    needs: [build, publish]
    if: ${{ !github.event.repository.private || vars.ATTEST == 'true' }}
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: read
      packages: write # the attestations of the image
      id-token: write # signatures
      attestations: write
    env:
      VERSION: ${{ needs.build.outputs.version }}
      IMAGE: ${{ needs.build.outputs.image }}
    steps:
      - uses: actions/download-artifact@9000827ccba6bdab643e8b6fd33ac0654aef8333 # v8.0.2
        with:
          name: release
          path: release
      - run: echo "$PASSWORD" | docker login "$REGISTRY" --username "$REGISTRY_USER" --password-stdin
        env:
          PASSWORD: ${{ secrets.REGISTRY_PASSWORD || secrets.GITHUB_TOKEN }}
      - uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        with:
          subject-path: release/*
      - uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        with:
          subject-name: ${{ env.IMAGE }}
          subject-digest: ${{ needs.publish.outputs.digest }}
          push-to-registry: true
          create-storage-record: false # only for organizations, and with a further permission
      - uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        with:
          subject-name: ${{ env.IMAGE }}
          subject-digest: ${{ needs.publish.outputs.digest }}
          sbom-path: release/replog-${{ env.VERSION }}.cdx.json
          push-to-registry: true
          create-storage-record: false # only for organizations, and with a further permission

  # Pulls as a user of docs/start/install.md does, because an organization's new packages are private.
  anonymous-pull:
    needs: [build, publish]
    if: ${{ !github.event.repository.private }}
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions: {}
    env:
      VERSION: ${{ needs.build.outputs.version }}
      IMAGE: ${{ needs.build.outputs.image }}
    steps:
      - run: |
          if ! docker pull "$IMAGE:$VERSION" || ! helm pull "oci://$IMAGE/charts/replog" --version "$VERSION"; then
            echo "users cannot pull this release: make both packages public, as docs/internals/releasing.md describes" >&2
            exit 1
          fi
