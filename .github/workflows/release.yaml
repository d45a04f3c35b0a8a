# docs/development/releasing.md says how a release is made, and how to check what this publishes.
name: Release
on:
  push:
    tags: ['v*']

permissions:
  contents: read

defaults:
  run:
    # With pipefail, which the default has not.
    shell: bash

env:
  IMAGE: ghcr.io/${{ github.repository }}
  CHARTS: ghcr.io/${{ github.repository_owner }}/charts

jobs:
  test:
    uses: ./.github/workflows/ci.yaml

  image:
    needs: test
    runs-on: ubuntu-24.04
    permissions:
      contents: read
      packages: write
      # To sign and to attest as this workflow.
      id-token: write
      attestations: write
    steps:
      - uses: actions/checkout@d23441a48e516b6c34aea4fa41551a30e30af803 # v6.1.0
        with:
          persist-credentials: false
      - name: Refuse a tag that is not the version
        run: test "$GITHUB_REF_NAME" = "v$(jq --raw-output .version package.json)"
      - uses: docker/setup-buildx-action@37fe631027851001ddb9b187196cc803df7f5f0e # v4.3.0
      - uses: docker/login-action@4907a6ddec9925e35a0a9e82d7399ccc52663121 # v4.1.0
        with:
          registry: ghcr.io
          username: ${{ github.actor }}
          password: ${{ secrets.GITHUB_TOKEN }}
      - uses: docker/metadata-action@dc802804100637a589fabce1cb79ff13a1411302 # v6.2.0
        id: metadata
        with:
          images: ${{ env.IMAGE }}
          tags: |
            type=semver,pattern={{version}}
            type=semver,pattern={{major}}.{{minor}}
      - uses: docker/build-push-action@53b7df96c91f9c12dcc8a07bcb9ccacbed38856a # v7.3.0
        id: build
        with:
          context: .
          platforms: linux/amd64,linux/arm64
          push: true
          tags: ${{ steps.metadata.outputs.tags }}
          build-args: |
            REVISION=${{ github.sha }}
            SOURCE=${{ github.server_url }}/${{ github.repository }}
            CREATED=${{ fromJSON(steps.metadata.outputs.json).labels['org.opencontainers.image.created'] }}
          provenance: mode=max
          sbom: true
      - uses: sigstore/cosign-installer@6f9f17788090df1f26f669e9d70d6ae9567deba6 # v4.1.2
      - name: Sign
        run: cosign sign --yes "$IMAGE@$DIGEST"
        env:
          DIGEST: ${{ steps.build.outputs.digest }}
      - uses: actions/attest-build-provenance@a2bbfa25375fe432b6a289bc6b6cd05ecd0c4c32 # v4.1.0
        with:
          subject-name: ${{ env.IMAGE }}
          subject-digest: ${{ steps.build.outputs.digest }}
          push-to-registry: true

  charts:
    needs: image
    runs-on: ubuntu-24.04
    permissions:
      contents: read
      packages: write
      id-token: write
      attestations: write
    strategy:
      matrix:
        chart: [pve-cslb-operator, pve-cslb-policies]
    steps:
      - uses: actions/checkout@d23441a48e516b6c34aea4fa41551a30e30af803 # v6.1.0
        with:
          persist-credentials: false
      - uses: azure/setup-helm@dda3372f752e03dde6b3237bc9431cdc2f7a02a2 # v5.0.0
        with:
          version: v4.3.1
      - uses: docker/login-action@4907a6ddec9925e35a0a9e82d7399ccc52663121 # v4.1.0
        with:
          registry: ghcr.io
          username: ${{ github.actor }}
          password: ${{ secrets.GITHUB_TOKEN }}
      - name: Package and push
        id: push
        run: |
          helm package "helm/$CHART"
          helm push "$CHART"-*.tgz "oci://$CHARTS" 2>&1 | tee push.log
          echo "digest=$(awk '/^Digest:/ { print $2 }' push.log)" >> "$GITHUB_OUTPUT"
        env:
          CHART: ${{ matrix.chart }}
      - uses: sigstore/cosign-installer@6f9f17788090df1f26f669e9d70d6ae9567deba6 # v4.1.2
      - name: Sign
        run: cosign sign --yes "$CHARTS/$CHART@$DIGEST"
        env:
          CHART: ${{ matrix.chart }}
          DIGEST: ${{ steps.push.outputs.digest }}
      - uses: actions/attest-build-provenance@a2bbfa25375fe432b6a289bc6b6cd05ecd0c4c32 # v4.1.0
        with:
          subject-name: ${{ env.CHARTS }}/${{ matrix.chart }}
          subject-digest: ${{ steps.push.outputs.digest }}
          push-to-registry: true

  executables:
    needs: test
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    permissions:
      contents: read
      id-token: write
      attestations: write
    steps:
      - uses: actions/checkout@d23441a48e516b6c34aea4fa41551a30e30af803 # v6.1.0
        with:
          persist-credentials: false
      - uses: actions/setup-node@249970729cb0ef3589644e2896645e5dc5ba9c38 # v6.5.0
        with:
          # The file contains the Node 24 that package-lock.json pins. With this one, the build fails where that is missing.
          node-version: 22
      - name: Build the single executable and its Debian package
        run: npm run build:deb
      - name: Run both, and write their checksums
        run: |
          cd release
          ./cslb-linux-* --version
          sudo dpkg --install cslb_*.deb
          /usr/bin/cslb --version
          for file in cslb-* cslb_*.deb; do
            sha256sum "$file" > "$file.sha256"
          done
      - name: Add the licenses of what is inside, Node's too
        run: cat LICENSE dist/THIRD-PARTY-LICENSES.txt node_modules/node-linux-*/LICENSE > release/LICENSES.txt
      - name: Add the SBOM of the bundled packages
        run: cp dist/cslb.cdx.json release/
      - uses: actions/attest-build-provenance@a2bbfa25375fe432b6a289bc6b6cd05ecd0c4c32 # v4.1.0
        with:
          subject-path: |
            release/cslb-*
            release/cslb_*.deb
      - uses: actions/upload-artifact@b7c566a772e6b6bfb58ed0dc250532a479d7789f # v6.0.0
        with:
          name: release-${{ matrix.runner }}
          path: release/

  announce:
    needs: [charts, executables]
    runs-on: ubuntu-24.04
    permissions:
      # To create the release.
      contents: write
    steps:
      - uses: actions/checkout@d23441a48e516b6c34aea4fa41551a30e30af803 # v6.1.0
        with:
          persist-credentials: false
      - uses: actions/setup-node@249970729cb0ef3589644e2896645e5dc5ba9c38 # v6.5.0
        with:
          node-version: 24
      - uses: actions/download-artifact@37930b1c2abaa49bbe596cd826c3c89aef350131 # v7.0.0
        with:
          # The image job uploads a build record, which is not a zip file and would fail the download.
          pattern: release-*
          path: release
          merge-multiple: true
      - name: Create the release with its section of the changelog
        run: |
          node scripts/release/changelog-section.ts "${GITHUB_REF_NAME#v}" > notes.md
          gh release create "$GITHUB_REF_NAME" --verify-tag --title "$GITHUB_REF_NAME" --notes-file notes.md release/*
        env:
          GH_TOKEN: ${{ github.token }}
