# Runs .ci/release on main, and stages its results. Nothing but the commits and the tag is public
# until you confirm the deployment in Maven Central's portal and publish the draft release.
# The environment "release" needs the secrets GPG_PRIVATE_KEY, GPG_PASSPHRASE, CENTRAL_USERNAME and CENTRAL_PASSWORD.
name: Release

on:
  workflow_dispatch:
    inputs:
      version:
        description: The version, such as 0.1.0. Release only a commit that has passed CI and the nightly run.
        required: true

permissions:
  contents: read

concurrency: release

jobs:
  release:
    if: github.ref == 'refs/heads/main'
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    environment: release
    permissions:
      contents: write
    env:
      VERSION: ${{ inputs.version }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          # .ci/release clones the checkout.
          fetch-depth: 0
      - uses: actions/setup-java@b6effb05e454b25005698d916606bdc6ffcbf961 # v5.7.0
        with:
          distribution: temurin
          java-version: 25
          gpg-private-key: ${{ secrets.GPG_PRIVATE_KEY }}
          overwrite-settings: false
      - uses: ./.github/actions/maven
      - name: Build, sign and test the release
        env:
          MAVEN_GPG_PASSPHRASE: ${{ secrets.GPG_PASSPHRASE }}
          PULL_BASE: "true"
        run: |
          git config user.name "$GITHUB_ACTOR"
          git config user.email "$GITHUB_ACTOR_ID+$GITHUB_ACTOR@users.noreply.github.com"
          .ci/release "$VERSION"
      # Before the push, because a deployment that is not confirmed can be dropped.
      - name: Upload the bundle to Maven Central
        env:
          TOKEN: ${{ secrets.CENTRAL_USERNAME }}:${{ secrets.CENTRAL_PASSWORD }}
        run: |
          curl --fail-with-body --header "Authorization: Bearer $(printf %s "$TOKEN" | base64 -w0)" \
            --form bundle=@target/release/target/published/bundle.zip \
            "https://central.sonatype.com/api/v1/publisher/upload?name=csi-health-$VERSION&publishingType=USER_MANAGED"
      - name: Push the commits and the tag, and draft the release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          gh auth setup-git
          git pull --ff-only --tags target/release HEAD
          git push --atomic origin HEAD:main "v$VERSION"
          gh release create "v$VERSION" --draft --verify-tag --title "$VERSION" --notes "See CHANGELOG.md." \
            target/release/examples/health-monitor/target/health-monitor.tar.gz
