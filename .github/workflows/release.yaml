# Pushing a tag builds the image, with provenance and an SBOM, and the release files. Both get keyless attestations. The
# files are also signed with the release key, for offline verification.
name: Release
on:
  push: { tags: ['v*'] }
permissions:
  contents: read
jobs:
  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    permissions:
      contents: write
      packages: write
      id-token: write
      attestations: write
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with: { persist-credentials: false }
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with: { node-version: '24' }
      - uses: actions/setup-go@924ae3a1cded613372ab5595356fb5720e22ba16 # v6.5.0
        with: { go-version: '1.26' }
      # Image repositories must be lowercase; the name of a GitHub owner need not be.
      - run: echo "IMAGE=ghcr.io/${GITHUB_REPOSITORY,,}" >>"$GITHUB_ENV"
      - run: npm ci
      - run: npm run audit
      # Fails if the tag does not match the version, the changelog has no release date, or workflow histories were not
      # recorded.
      - run: |
          npm run release -- --to release --tag "$GITHUB_REF_NAME" --image "$IMAGE" \
            --homepage "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" \
            --url "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/releases/download/$GITHUB_REF_NAME"
        env:
          DROVER_RELEASE_KEY: ${{ secrets.DROVER_RELEASE_KEY }}
      - uses: docker/setup-buildx-action@8d2750c68a42422c14e847fe6c8ac0403b4cbd6f # v3.12.0
      - uses: docker/login-action@c94ce9fb468520275223c153574b00df6fe4bcc9 # v3.7.0
        with:
          registry: ghcr.io
          username: ${{ github.actor }}
          password: ${{ secrets.GITHUB_TOKEN }}
      - id: image
        run: |
          VERSION="${GITHUB_REF_NAME#v}" REVISION="$GITHUB_SHA" CREATED="$(git log -1 --format=%cI)" \
            docker buildx bake --file deploy/docker-bake.hcl --push --metadata-file image.json
          echo "digest=$(jq -r '.drover["containerimage.digest"]' image.json)" >>"$GITHUB_OUTPUT"
      - uses: actions/attest-build-provenance@96278af6caaf10aea03fd8d33a09a777ca52d62f # v3.2.0
        with:
          subject-name: ${{ env.IMAGE }}
          subject-digest: ${{ steps.image.outputs.digest }}
          push-to-registry: true
      - uses: actions/attest-sbom@4651f806c01d8637787e274ac3bdf724ef169f34 # v3.0.0
        with:
          subject-name: ${{ env.IMAGE }}
          subject-digest: ${{ steps.image.outputs.digest }}
          sbom-path: release/drover.cdx.json
          push-to-registry: true
      - uses: actions/attest-build-provenance@96278af6caaf10aea03fd8d33a09a777ca52d62f # v3.2.0
        with: { subject-checksums: release/SHA256SUMS }
      - run: gh release create "$GITHUB_REF_NAME" --notes-file release/NOTES.md release/*
        env:
          GH_TOKEN: ${{ github.token }}
